package io.tidemark.server.service.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.auth.TokenListener;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Holds the simple tokens that this member has applied, like etcd's {@code tokenSimple}. A token
 * consists of random letters, a dot, and the index of the Raft entry that issued it. It is
 * invalidated when it has been unused for its TTL, when its user is deleted or changes password,
 * and when authentication is disabled.
 *
 * <p>Tokens are stored as SHA-256 hashes, so that neither lookup timing nor a memory dump reveals
 * them. Holds at most {@value #MAX_TOKENS} tokens; when full, it evicts expired tokens first and
 * then arbitrary ones. Thread-safe.
 */
final class SimpleTokenProvider implements TokenProvider, TokenListener {
  private static final int MAX_TOKENS = 200_000;
  private static final int EVICTION_INTERVAL_TOKENS = 256;

  private final long ttlNanos;
  private final LongSupplier clockNanos;
  private final LongSupplier appliedIndex;
  private final ConcurrentHashMap<ByteString, Session> sessions = new ConcurrentHashMap<>();

  /**
   * The number of tokens issued since expired ones were last evicted. Confined to the apply thread.
   */
  private int issuedSinceEviction;

  private static final class Session {
    final String user;
    volatile long lastUsedNanos;

    Session(String user, long lastUsedNanos) {
      this.user = user;
      this.lastUsedNanos = lastUsedNanos;
    }
  }

  /**
   * Creates an empty provider.
   *
   * @param clockNanos a monotonic clock such as {@link System#nanoTime}
   * @param appliedIndex supplies this member's applied index
   */
  SimpleTokenProvider(Duration ttl, LongSupplier clockNanos, LongSupplier appliedIndex) {
    this.ttlNanos = ttl.toNanos();
    this.clockNanos = clockNanos;
    this.appliedIndex = appliedIndex;
  }

  @Override
  public AuthenticationResult authenticate(String token, AuthState state) {
    ByteString tokenHash = sha256(token);
    Session session = sessions.get(tokenHash);
    if (session == null) {
      return AuthenticationResult.rejected(EtcdError.INVALID_AUTH_TOKEN);
    }
    long now = clockNanos.getAsLong();
    if (now - session.lastUsedNanos >= ttlNanos) {
      sessions.remove(tokenHash, session);
      return AuthenticationResult.rejected(EtcdError.INVALID_AUTH_TOKEN);
    }
    session.lastUsedNanos = now;
    return AuthenticationResult.of(new AuthInfo(session.user, state.revision()));
  }

  @Override
  public boolean isAheadOfAppliedIndex(String token) {
    int dot = token.indexOf('.');
    if (dot < 0 || sessions.containsKey(sha256(token))) {
      return false;
    }
    try {
      return Long.parseLong(token.substring(dot + 1)) > appliedIndex.getAsLong();
    } catch (NumberFormatException invalidToken) {
      return false;
    }
  }

  @Override
  public void onTokenIssued(String token, String user) {
    issuedSinceEviction++;
    if (issuedSinceEviction >= EVICTION_INTERVAL_TOKENS || sessions.size() >= MAX_TOKENS) {
      evict();
    }
    sessions.put(sha256(token), new Session(user, clockNanos.getAsLong()));
  }

  @Override
  public void onUserTokensInvalidated(String user) {
    sessions.values().removeIf(session -> session.user.equals(user));
  }

  @Override
  public void onAllTokensInvalidated() {
    sessions.clear();
  }

  /** Returns the number of stored tokens. Visible for testing. */
  int size() {
    return sessions.size();
  }

  private void evict() {
    issuedSinceEviction = 0;
    long now = clockNanos.getAsLong();
    sessions.values().removeIf(session -> now - session.lastUsedNanos >= ttlNanos);
    Iterator<ByteString> iterator = sessions.keySet().iterator();
    while (sessions.size() >= MAX_TOKENS && iterator.hasNext()) {
      iterator.next();
      iterator.remove();
    }
  }

  private static ByteString sha256(String token) {
    try {
      return UnsafeByteOperations.unsafeWrap(
          MessageDigest.getInstance("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }
}
