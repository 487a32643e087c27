package io.tidemark.ctl.command.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FlagCheckTest {
  @Test
  void flagsThatTidemarkIgnoresOrThatSetALimitAreNamed() {
    List<String> findings =
        FlagCheck.findings(
            """
            {"cmdline": ["etcd", "--cert-file", "/none", "--listen-client-urls=https://0.0.0.0:1",
              "--client-cert-auth", "--max-txn-ops", "500", "--max-wals=3"]}
            """);
    assertEquals(2, findings.size(), findings::toString);
    assertTrue(findings.getFirst().contains("max-wals"), findings::toString);
    assertEquals("--max-txn-ops=500 is not copied: set it on the standby too.", findings.getLast());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{}", "<html>", "{\"cmdline\": 1}", "{\"cmdline\": [{}, {}]}"})
  void anotherBodyHasNoFlags(String body) {
    assertEquals(List.of(), FlagCheck.findings(body));
  }
}
