package io.tidemark.server.service.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.log.LogPosition;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthStore;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SimpleTokenProviderTest {
  private static final long MAX_TOKENS = 100_000;

  private static final AuthenticationResult INVALID =
      AuthenticationResult.rejected(EtcdError.INVALID_AUTH_TOKEN);
  private static final AuthenticationResult ANN = AuthenticationResult.of(new AuthInfo("ann", 1));

  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 5_000_000_000L);
  private final AtomicLong applied = new AtomicLong(7);
  private final SimpleTokenProvider tokens =
      new SimpleTokenProvider(
          Duration.ofSeconds(300),
          MAX_TOKENS * SimpleTokenProvider.TOKEN_BYTES,
          nanos::get,
          applied::get,
          new LogPosition(3, 5));

  private void issue(String token, String user) {
    tokens.onTokenIssued(SimpleTokenProvider.hash(token), user, new LogPosition(3, 6));
  }

  private AuthenticationResult authenticate(String token) {
    return tokens.authenticate(token, new AuthStore().state());
  }

  private void advanceSeconds(long seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
  }

  @Test
  void tokenResolvesToUserAtCurrentAuthRevision() {
    issue("abc.7", "ann");
    assertEquals(ANN, authenticate("abc.7"));
    assertEquals(INVALID, authenticate("abc.8"));
    assertEquals(INVALID, authenticate("abc"));
    assertEquals(INVALID, authenticate(""));
  }

  /** An entry of a later term can replace an uncommitted one, and then has a lower index. */
  @ParameterizedTest
  @CsvSource({"2, 4, false", "3, 4, false", "3, 5, false", "3, 6, true", "4, 5, true"})
  void ignoresTokensThatWereInTheLogAtStartup(long term, long index, boolean valid) {
    String token = "secret." + index;
    tokens.onTokenIssued(SimpleTokenProvider.hash(token), "ann", new LogPosition(term, index));
    assertEquals(valid ? ANN : INVALID, authenticate(token));
  }

  @Test
  void loggedHashIsNotAToken() {
    issue("abc.7", "ann");
    assertEquals(INVALID, authenticate(SimpleTokenProvider.hash("abc.7")));
    assertEquals(INVALID, authenticate(SimpleTokenProvider.hash("abc.7").substring(1)));
  }

  @Test
  void usingTokenResetsItsTtl() {
    issue("abc.7", "ann");
    for (int i = 0; i < 5; i++) {
      advanceSeconds(299);
      assertEquals(ANN, authenticate("abc.7"));
    }
    advanceSeconds(300);
    assertEquals(INVALID, authenticate("abc.7"));
    advanceSeconds(-300);
    assertEquals(INVALID, authenticate("abc.7"), "an expired token stays invalid");
  }

  @Test
  void invalidatesAllTokensOfUser() {
    issue("a.1", "ann");
    issue("b.2", "ann");
    issue("c.3", "bob");
    tokens.onTokensInvalidated("ann"::equals);
    assertEquals(INVALID, authenticate("a.1"));
    assertEquals(INVALID, authenticate("b.2"));
    assertEquals(AuthenticationResult.of(new AuthInfo("bob", 1)), authenticate("c.3"));
    tokens.onTokensInvalidated(user -> true);
    assertEquals(INVALID, authenticate("c.3"));
  }

  @Test
  void onlyUnknownTokenWithHigherIndexIsAheadOfAppliedIndex() {
    issue("a.9", "ann");
    assertFalse(tokens.isAheadOfAppliedIndex("a.9"));
    assertTrue(tokens.isAheadOfAppliedIndex("b.9"));
    assertFalse(tokens.isAheadOfAppliedIndex("b.7"));
    assertFalse(tokens.isAheadOfAppliedIndex("b"));
    assertFalse(tokens.isAheadOfAppliedIndex("b.x"));
    assertFalse(tokens.isAheadOfAppliedIndex("b.99999999999999999999"));
    applied.set(9);
    assertFalse(tokens.isAheadOfAppliedIndex("b.9"));
  }

  @Test
  void floodOfLoginsEvictsOnlyTheOldestTokensOfItsUser() {
    issue("a.1", "ann");
    for (int i = 0; i < MAX_TOKENS; i++) {
      nanos.incrementAndGet();
      issue("b." + i, "bob");
    }
    long evicted = MAX_TOKENS / 16;
    assertEquals(MAX_TOKENS + 1 - evicted, tokens.size());
    assertEquals(ANN, authenticate("a.1"));
    assertEquals(INVALID, authenticate("b." + (evicted - 1)));
    assertEquals(AuthenticationResult.of(new AuthInfo("bob", 1)), authenticate("b." + evicted));
  }

  @Test
  void expiredTokensAreEvictedWhenNewOnesAreIssued() {
    for (int i = 0; i < 200; i++) {
      issue("old." + i, "ann");
    }
    advanceSeconds(301);
    for (int i = 0; i < 256; i++) {
      issue("new." + i, "ann");
    }
    assertEquals(256, tokens.size());
    assertEquals(ANN, authenticate("new.0"));
  }
}
