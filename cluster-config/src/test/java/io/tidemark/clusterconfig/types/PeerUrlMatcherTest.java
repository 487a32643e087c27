package io.tidemark.clusterconfig.types;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PeerUrlMatcherTest {
  @ParameterizedTest
  @CsvSource({
    "http://localhost:1, http://127.0.0.1:1, true",
    "http://[::1]:1, http://[0:0:0:0:0:0:0:1]:1, true",
    "http://localhost:1 http://a.invalid:2, http://a.invalid:2 http://127.0.0.1:1, true",
    "http://localhost:1, http://127.0.0.2:1, false",
    "http://a.invalid:1, http://a.invalid:2, false",
    "http://a.invalid:1, https://a.invalid:1, false",
    "unix://localhost:1, unix://127.0.0.1:1, false",
    "http://localhost:1, http://localhost:1 http://localhost:2, false",
  })
  void resolvesOnlyWhereJustTheHostDiffers(String first, String second, boolean expected) {
    PeerUrlMatcher matcher = new PeerUrlMatcher(Duration.ZERO);
    assertEquals(expected, matcher.matches(urls(first), urls(second)));
    assertEquals(expected, matcher.matches(urls(second), urls(first)));
    assertEquals("", matcher.describeFailures());
  }

  @Test
  void retriesAFailedLookupUntilTheTimeoutAndNamesTheHost() {
    Duration timeout = Duration.ofMillis(200);
    long start = System.nanoTime();
    PeerUrlMatcher matcher = new PeerUrlMatcher(timeout);
    // An unknown interface fails without a DNS query.
    assertFalse(matcher.matches(urls("http://[fe80::1%none]:1"), urls("http://127.0.0.1:1")));
    assertTrue(System.nanoTime() - start >= timeout.toNanos());
    assertEquals(" (failed to resolve fe80::1%none)", matcher.describeFailures());
  }

  private static List<URI> urls(String text) {
    return Arrays.stream(text.split(" ", -1)).map(URI::create).toList();
  }
}
