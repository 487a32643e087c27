package io.tidemark.tools.bench.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BenchEndpointTest {
  @Test
  void readsHostAndPortWithAndWithoutScheme() {
    assertEquals(
        List.of(new BenchEndpoint("127.0.0.1", 2379), new BenchEndpoint("m2.example", 22379)),
        BenchEndpoint.parseList("127.0.0.1:2379, http://m2.example:22379"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "host", ":1", "host:", "host:x", "host:0", "host:70000", "a:1/b", "a:1,"})
  void rejectsInvalidEndpoints(String text) {
    assertThrows(IllegalArgumentException.class, () -> BenchEndpoint.parseList(text));
  }
}
