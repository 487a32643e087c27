package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.rpc.CallFilter;
import org.junit.jupiter.api.Test;

/** Tests that the temporary port of the warm-up serves no other process. */
final class WarmUpTest {
  @Test
  void onlyCallsWithTheSecretPass() {
    CallFilter filter = WarmUp.requireSecret("secret");
    assertEquals(EtcdError.PERMISSION_DENIED, filter.check("m", new Metadata(), null));
    for (String wrong : new String[] {"", "secre", "secrets", "Secret"}) {
      assertEquals(EtcdError.PERMISSION_DENIED, filter.check("m", headers(wrong), null));
    }
    assertNull(filter.check("m", headers("secret"), null));
  }

  private static Metadata headers(String secret) {
    Metadata headers = new Metadata();
    headers.put(WarmUp.SECRET, secret);
    return headers;
  }
}
