package io.tidemark.server.service.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.flow.FairExecutor;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Hashes and verifies passwords with bcrypt. bcrypt takes tens of milliseconds of CPU by design, so
 * it must run only on this class's threads. As in etcd, it may use all processors: etcd's Go client
 * logs in for each stream, so a client that reconnects cannot renew its lease before that.
 *
 * <p>A stored hash can have any cost, and at cost 31 one login attempt takes more than a day. Such
 * hashes are valid in etcd, so they are not rejected. They are verified on one separate thread,
 * where they cannot delay the logins of other users; see {@link #executorFor}.
 *
 * <p>Each pool is a {@link FairExecutor}.
 */
final class PasswordHasher implements AutoCloseable {
  /** bcrypt ignores input beyond this length. */
  private static final int MAX_PASSWORD_BYTES = 72;

  private static final int SALT_AND_HASH_LENGTH = 53;

  /** The version, the cost (group 1), and the salt and hash in bcrypt's Base64 alphabet. */
  private static final Pattern WELL_FORMED_HASH =
      Pattern.compile("\\$2[abxy]\\$(0[4-9]|[12]\\d|3[01])\\$[./A-Za-z0-9]{53}");

  /**
   * The highest bcrypt cost that is always verified on the shared pool rather than on the thread
   * for slow hashes. A verification at this cost takes about a second.
   */
  private static final int MAX_POOL_COST = 14;

  private static final BCrypt.Verifyer VERIFIER =
      BCrypt.verifyer(
          BCrypt.Version.VERSION_2A, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A));

  private final int cost;
  private final FairExecutor executor;
  private final FairExecutor slowExecutor;
  private final byte[] dummyHash;

  /**
   * Creates the hasher.
   *
   * @param cost the bcrypt cost of new hashes (log2 of the number of rounds), from 4 to 31
   */
  PasswordHasher(String member, int cost) {
    this.cost = cost;
    int threads = ThreadCounts.current().passwordThreads();
    this.executor = new FairExecutor("tidemark-" + member + "-password-", threads);
    this.slowExecutor = new FairExecutor("tidemark-" + member + "-password-slow-", 1);
    // An all-zero salt and hash matches no password, but costs as much to verify as a real hash.
    this.dummyHash =
        String.format(Locale.ROOT, "$2a$%02d$%s", cost, ".".repeat(SALT_AND_HASH_LENGTH))
            .getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns the shared bcrypt thread pool, on which {@link #hash} must run. */
  Executor executor() {
    return executor;
  }

  /**
   * Returns the executor on which {@link #matches} must run for this hash. It is the pool unless
   * the hash's cost exceeds both {@value #MAX_POOL_COST} and the configured cost.
   */
  Executor executorFor(@Nullable ByteString hash) {
    return costOf(hash) > Math.max(cost, MAX_POOL_COST) ? slowExecutor : executor;
  }

  /** Returns the cost of the hash, or 0 if it is missing or malformed. */
  private static int costOf(@Nullable ByteString hash) {
    Matcher matcher = WELL_FORMED_HASH.matcher(hash == null ? "" : hash.toStringUtf8());
    return matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
  }

  /** Returns whether the password fits within bcrypt's 72-byte limit. */
  static boolean isWithinLengthLimit(String password) {
    return password.getBytes(StandardCharsets.UTF_8).length <= MAX_PASSWORD_BYTES;
  }

  /**
   * Returns a new salted hash in the text format that etcd stores. The password must be within the
   * length limit.
   */
  ByteString hash(String password) {
    byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
    try {
      return ByteString.copyFrom(BCrypt.withDefaults().hash(cost, bytes));
    } finally {
      Arrays.fill(bytes, (byte) 0);
    }
  }

  /**
   * Returns whether the password matches the hash. For a missing or malformed hash it verifies a
   * dummy hash, so that the response time does not reveal whether the user exists.
   *
   * @param hash null if the user does not exist; a malformed hash matches no password
   */
  boolean matches(String password, @Nullable ByteString hash) {
    byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
    try {
      byte[] stored = hash == null || costOf(hash) == 0 ? dummyHash : hash.toByteArray();
      boolean same = VERIFIER.verify(bytes, stored).verified;
      return same && stored != dummyHash;
    } finally {
      Arrays.fill(bytes, (byte) 0);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
    slowExecutor.shutdownNow();
  }
}
