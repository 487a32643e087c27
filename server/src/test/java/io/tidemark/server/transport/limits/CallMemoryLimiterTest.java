package io.tidemark.server.transport.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.flow.ClientAccount;
import io.tidemark.api.flow.ClientAccount.Usage;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CallMemoryLimiterTest {
  private static final int CALL = CallMemoryLimiter.CALL_OVERHEAD_BYTES;

  private final CallMemoryLimiter limiter = new CallMemoryLimiter(900L * CALL);
  private final ClientAccount noisy = new ClientAccount("user:noisy");
  private final ClientAccount quiet = new ClientAccount("user:quiet");

  @ParameterizedTest
  @ValueSource(ints = {1, 10, 1000})
  void burstOfOneUserLeavesMemoryForOthers(int connections) {
    burst(connections);
    assertEquals(800L * CALL, limiter.usedBytes());
    assertEquals(1200, noisy.get(Usage.REJECTIONS));
    assertTrue(limiter.tryAcquire(connectionOf(quiet), CALL));
    assertTrue(limiter.tryAcquire(connectionOf(), CALL));
  }

  @Test
  void connectionOfSeveralUsersIsNotRejectedForOneOfThem() {
    burst(10);
    assertTrue(limiter.tryAcquire(connectionOf(noisy, quiet, noisy), CALL));
    assertFalse(limiter.tryAcquire(connectionOf(noisy, noisy), CALL));
  }

  /** Opens 2,000 calls and ends none, as before the event loop has written any response. */
  private void burst(int connections) {
    List<ClientAccount> accounts =
        Stream.generate(() -> connectionOf(noisy)).limit(connections).toList();
    for (int i = 0; i < 2000; i++) {
      ClientAccount connection = accounts.get(i % connections);
      if (limiter.tryAcquire(connection, CALL)) {
        limiter.transfer(connection, noisy);
      }
    }
  }

  private static ClientAccount connectionOf(ClientAccount... users) {
    ClientAccount connection = new ClientAccount("127.0.0.1:1");
    Arrays.stream(users).forEach(connection::recordUser);
    return connection;
  }
}
