package io.tidemark.server.service.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class PasswordHasherTest {
  private final PasswordHasher passwordHasher = new PasswordHasher("test", 4);

  @AfterEach
  void close() {
    passwordHasher.close();
  }

  @Test
  void matchesOwnHashes() {
    for (String password : new String[] {"", "x", "p\u00e4ss\uD83D\uDE00", "y".repeat(72)}) {
      ByteString hash = passwordHasher.hash(password);
      assertEquals("$2a$04$", hash.substring(0, 7).toStringUtf8());
      assertEquals(60, hash.size());
      assertTrue(passwordHasher.matches(password, hash), password);
      assertFalse(passwordHasher.matches(password + "z", hash) && password.length() < 72);
    }
  }

  /** Uses a hash of the password "rootpw" from Go's bcrypt, as found in an etcd backup. */
  @Test
  void matchesEtcdHashes() {
    ByteString hash = ByteString.copyFromUtf8(ETCD_HASH);
    assertTrue(passwordHasher.matches("rootpw", hash));
    assertFalse(passwordHasher.matches("rootpx", hash));
  }

  @Test
  void missingHashNeverMatches() {
    assertFalse(passwordHasher.matches("any password", null));
    assertFalse(passwordHasher.matches("any password", ByteString.EMPTY));
    assertFalse(passwordHasher.matches("", ByteString.EMPTY));
  }

  @Test
  void malformedHashNeverMatches() {
    for (int length = 1; length < ETCD_HASH.length(); length++) {
      assertNoMatch(ETCD_HASH.substring(0, length));
    }
    for (int i = 0; i < ETCD_HASH.length(); i++) {
      assertNoMatch(ETCD_HASH.substring(0, i) + "\0" + ETCD_HASH.substring(i + 1));
    }
    for (String cost : new String[] {"00", "03", "32", "99", "-1"}) {
      assertNoMatch(ETCD_HASH.replace("$10$", "$" + cost + "$"));
    }
  }

  /** bcrypt's time is spent on the CPU, and a rejection without it takes a thousandth as long. */
  @Test
  void malformedHashTakesAsLongAsAnUnknownUser() {
    try (PasswordHasher hasher = new PasswordHasher("test", 8)) {
      for (ByteString hash : List.of(ByteString.copyFromUtf8("malformed"), hashOfCost("99"))) {
        long malformed = cpuNanos(hasher, hash);
        long unknownUser = cpuNanos(hasher, null); // second, so that JIT compilation favors it
        assertTrue(malformed > unknownUser / 20, malformed + " ns instead of " + unknownUser);
      }
    }
  }

  @Test
  void unknownUserTakesAsLongAsAWrongPassword() {
    try (PasswordHasher hasher = new PasswordHasher("test", 8)) {
      ByteString hash = hasher.hash("another password");
      long unknownUser = Long.MAX_VALUE;
      long wrongPassword = Long.MAX_VALUE;
      for (int i = 0; i < 10; i++) {
        unknownUser = Math.min(unknownUser, cpuNanos(hasher, null));
        wrongPassword = Math.min(wrongPassword, cpuNanos(hasher, hash));
      }
      assertTrue(
          unknownUser > wrongPassword / 3 && unknownUser < wrongPassword * 3,
          unknownUser + " ns instead of " + wrongPassword);
    }
  }

  private static long cpuNanos(PasswordHasher hasher, @Nullable ByteString hash) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long start = threads.getCurrentThreadCpuTime();
    assertFalse(hasher.matches("rootpw", hash));
    return threads.getCurrentThreadCpuTime() - start;
  }

  @Test
  void matchesHashesOfEveryBcryptVersion() {
    String hash = passwordHasher.hash("pw").toStringUtf8();
    for (String version : List.of("$2a", "$2b", "$2x", "$2y")) {
      assertTrue(
          passwordHasher.matches("pw", ByteString.copyFromUtf8(version + hash.substring(3))));
    }
  }

  @Test
  void onlyHashesAboveCost14AndTheConfiguredCostLeaveThePool() {
    Executor pool = passwordHasher.executor();
    assertSame(pool, passwordHasher.executorFor(null));
    assertSame(pool, passwordHasher.executorFor(hashOfCost("14")));
    assertSame(pool, passwordHasher.executorFor(hashOfCost("32")), "malformed");
    assertNotSame(pool, passwordHasher.executorFor(hashOfCost("15")));
    assertNotSame(pool, passwordHasher.executorFor(hashOfCost("31")));
    try (PasswordHasher costly = new PasswordHasher("test", 20)) {
      assertSame(costly.executor(), costly.executorFor(hashOfCost("20")));
      assertNotSame(costly.executor(), costly.executorFor(hashOfCost("21")));
    }
  }

  private static ByteString hashOfCost(String cost) {
    return ByteString.copyFromUtf8(ETCD_HASH.replace("$10$", "$" + cost + "$"));
  }

  private void assertNoMatch(String hash) {
    assertFalse(passwordHasher.matches("rootpw", ByteString.copyFromUtf8(hash)), hash);
  }

  @Test
  void rejectsPasswordsLongerThan72Bytes() {
    assertTrue(PasswordHasher.isWithinLengthLimit("x".repeat(72)));
    assertFalse(PasswordHasher.isWithinLengthLimit("x".repeat(73)));
    assertFalse(PasswordHasher.isWithinLengthLimit("\u00e4".repeat(37)));
  }

  private static final String ETCD_HASH =
      "$2a$10$45/iBA1YoD2tcMadAz.rj.gcYv0QGCmzYv6J.ZqXdghbak.4I7iWu";
}
