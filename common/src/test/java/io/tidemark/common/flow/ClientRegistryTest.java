package io.tidemark.common.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.flow.ClientAccount.Usage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests that the registry's sums are exact, and that its size is bounded. */
final class ClientRegistryTest {
  private final ClientRegistry registry = new ClientRegistry();

  private ClientAccount connect(int host, int port) throws UnknownHostException {
    ClientAccount account =
        registry.openConnection(
            new InetSocketAddress(
                InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) host}), port));
    account.add(Usage.REQUESTS, 1);
    return account;
  }

  private Map<String, Long> totals(Usage quantity) {
    return registry.groupTotals().stream()
        .collect(Collectors.toMap(ClientAccount::name, group -> group.get(quantity)));
  }

  @Test
  void closedConnectionKeepsItsTotalsButNotItsCurrentValues() throws UnknownHostException {
    ClientAccount closed = connect(1, 1000);
    closed.add(Usage.WATCH_STREAMS, 5);
    connect(1, 1001).add(Usage.WATCH_STREAMS, 1);
    registry.close(closed);
    assertEquals("[10.0.0.1:1001]", registry.accounts().toString());
    assertEquals(Map.of("10.0.0.1", 2L, "other", 0L), totals(Usage.REQUESTS));
    assertEquals(Map.of("10.0.0.1", 1L, "other", 0L), totals(Usage.WATCH_STREAMS));
  }

  @Test
  void furtherHostsCountAsOtherUntilAGroupIsIdle() throws UnknownHostException {
    ClientAccount first = connect(0, 1);
    for (int host = 1; host < 150; host++) {
      connect(host, 1);
    }
    registry.close(first);
    connect(200, 1);
    Map<String, Long> requests = totals(Usage.REQUESTS);
    assertEquals(ClientRegistry.MAX_GROUPS + 1, requests.size());
    assertEquals(50, requests.get("other"));
    assertEquals(1, requests.get("10.0.0.200"));
    assertFalse(requests.containsKey("10.0.0.0"));
  }

  @Test
  void hostsDoNotDisplaceUsers() throws UnknownHostException {
    for (int host = 0; host < 150; host++) {
      connect(host, 1);
    }
    registry.user("late", name -> true).add(Usage.REQUESTS, 7);
    assertEquals(7, totals(Usage.REQUESTS).get("user:late"));
  }

  @Test
  void accountsOfDeletedUsersAreClosed() {
    ClientAccount root = registry.user("root", "root"::equals);
    for (int i = 0; i < 1000; i++) {
      registry.user("deleted-" + i, "root"::equals);
      assertTrue(registry.accounts().size() <= ClientRegistry.MAX_GROUPS);
    }
    assertSame(root, registry.user("root", "root"::equals));
  }
}
