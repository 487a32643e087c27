package io.tidemark.server.service.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import io.tidemark.api.concurrent.DaemonThreads;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Hashes and verifies passwords with bcrypt. bcrypt takes tens of milliseconds of CPU by design, so
 * it must run only on {@link #executor}. That pool uses at most half of the processors, so that
 * logins do not starve other work.
 *
 * <p>The queue is bounded by task count. When it is full, the executor throws {@link
 * java.util.concurrent.RejectedExecutionException}, which callers report as "too many requests".
 */
final class PasswordHasher implements AutoCloseable {
  /** bcrypt ignores input beyond this length. */
  private static final int MAX_PASSWORD_BYTES = 72;

  private static final int SALT_AND_HASH_LENGTH = 53;

  private static final int MAX_QUEUED = 1_000;

  private static final BCrypt.Verifyer VERIFIER =
      BCrypt.verifyer(
          BCrypt.Version.VERSION_2A, LongPasswordStrategies.truncate(BCrypt.Version.VERSION_2A));

  private final int cost;
  private final ThreadPoolExecutor executor;
  private final byte[] dummyHash;

  /**
   * Creates the hasher.
   *
   * @param cost the bcrypt cost of new hashes (log2 of the number of rounds), from 4 to 31
   */
  PasswordHasher(String member, int cost) {
    this.cost = cost;
    int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    this.executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_QUEUED),
            DaemonThreads.numberedFactory("tidemark-" + member + "-password-"));
    // An all-zero salt and hash matches no password, but costs as much to verify as a real hash.
    this.dummyHash =
        String.format(Locale.ROOT, "$2a$%02d$%s", cost, ".".repeat(SALT_AND_HASH_LENGTH))
            .getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns the executor on which {@link #hash} and {@link #matches} must run. */
  Executor executor() {
    return executor;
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
   * Returns whether the password matches the hash. For an unknown user it verifies a dummy hash, so
   * that the response time does not reveal whether the user exists.
   *
   * @param hash null if the user does not exist; a malformed hash matches no password
   */
  boolean matches(String password, @Nullable ByteString hash) {
    byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
    try {
      byte[] stored = hash == null || hash.isEmpty() ? dummyHash : hash.toByteArray();
      boolean same = VERIFIER.verify(bytes, stored).verified;
      return same && stored != dummyHash;
    } catch (IllegalArgumentException malformedHash) {
      return false;
    } finally {
      Arrays.fill(bytes, (byte) 0);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
