package io.tidemark.server.service.auth;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.hash.Hashing;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.log.LogPosition;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.server.request.TokenProvider;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.auth.TokenListener;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Holds the simple tokens that this member has applied, like etcd's {@code tokenSimple}. A token
 * consists of random letters, a dot, and the index of the Raft entry that issued it. It is
 * invalidated when it has been unused for its TTL, when its user is deleted or changes password,
 * and when authentication is disabled.
 *
 * <p>The Raft log and this class hold only the {@linkplain #hash hash} of the letters.
 *
 * <p>When full, it evicts expired tokens, and then the least recently used ones of the users that
 * have the most. Thread-safe.
 */
final class SimpleTokenProvider implements TokenProvider, TokenListener {
  static final int TOKEN_BYTES = 192;
  private static final int EVICTION_INTERVAL_TOKENS = 256;

  private final long ttlNanos;
  private final long maxTokens;
  private final LongSupplier clockNanos;
  private final LongSupplier appliedIndex;
  private final LogPosition lastEntryAtStartup;
  private final ConcurrentHashMap<String, Session> sessions = new ConcurrentHashMap<>();

  /** The tokens of a user share its name, which can be as long as a request. */
  private final Interner<String> userNames = Interners.newWeakInterner();

  /**
   * The number of tokens issued since expired ones were last evicted. Confined to the apply thread.
   */
  private int issuedSinceEviction;

  private record Candidate(String token, long idleNanos) {}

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
   * @param lastEntryAtStartup the end of the log when this member started
   */
  SimpleTokenProvider(
      Duration ttl,
      long maxBytes,
      LongSupplier clockNanos,
      LongSupplier appliedIndex,
      LogPosition lastEntryAtStartup) {
    this.maxTokens = maxBytes / TOKEN_BYTES;
    this.ttlNanos = ttl.toNanos();
    this.clockNanos = clockNanos;
    this.appliedIndex = appliedIndex;
    this.lastEntryAtStartup = lastEntryAtStartup;
  }

  @Override
  public AuthenticationResult authenticate(String token, AuthState state) {
    String tokenHash = hash(token);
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
    if (dot < 0 || sessions.containsKey(hash(token))) {
      return false;
    }
    try {
      return Long.parseLong(token.substring(dot + 1)) > appliedIndex.getAsLong();
    } catch (NumberFormatException invalidToken) {
      return false;
    }
  }

  @Override
  public void onTokenIssued(String token, String user, LogPosition entry) {
    // After a crash, the log is applied again from the last flush. Its tokens may have expired long
    // ago.
    if (!entry.isAfter(lastEntryAtStartup)) {
      return;
    }
    issuedSinceEviction++;
    if (issuedSinceEviction >= Math.max(EVICTION_INTERVAL_TOKENS, sessions.size() / 16)
        || sessions.size() >= maxTokens) {
      evict();
    }
    sessions.put(token, new Session(userNames.intern(user), clockNanos.getAsLong()));
  }

  @Override
  public void onTokensInvalidated(Predicate<String> users) {
    sessions.values().removeIf(session -> users.test(session.user));
  }

  /** Returns the number of stored tokens. Visible for testing. */
  int size() {
    return sessions.size();
  }

  private void evict() {
    issuedSinceEviction = 0;
    long now = clockNanos.getAsLong();
    sessions.values().removeIf(session -> now - session.lastUsedNanos >= ttlNanos);
    if (sessions.size() < maxTokens) {
      return;
    }
    Map<String, Queue<Candidate>> byUser = new HashMap<>();
    sessions.forEach((token, session) ->
        byUser
            .computeIfAbsent(
                session.user,
                user ->
                    new PriorityQueue<>(Comparator.comparingLong(Candidate::idleNanos).reversed()))
            .add(new Candidate(token, now - session.lastUsedNanos)));
    Queue<Queue<Candidate>> largestFirst =
        new PriorityQueue<>(Comparator.comparingInt(tokens -> -tokens.size()));
    largestFirst.addAll(byUser.values());
    // Evicting many at once spreads the cost of this scan.
    while (sessions.size() > maxTokens - maxTokens / 16) {
      Queue<Candidate> tokens = largestFirst.remove();
      sessions.remove(tokens.remove().token());
      largestFirst.add(tokens);
    }
  }

  /** Replaces the text before the first dot, or all of it if there is none, with its SHA-256. */
  static String hash(String token) {
    int dot = token.indexOf('.');
    String secret = dot < 0 ? token : token.substring(0, dot);
    byte[] hash = Hashing.sha256().hashString(secret, StandardCharsets.UTF_8).asBytes();
    return Base64.getEncoder().encodeToString(hash) + token.substring(secret.length());
  }
}
