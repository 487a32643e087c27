package io.tidemark.api.errors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class EtcdErrorTest {
  @Test
  void definesEveryEtcdError() {
    assertEquals(82, EtcdError.values().length);
  }

  @Test
  void idsAreUniqueFitInAByteAndRoundTrip() {
    assertEquals(
        EtcdError.values().length,
        Arrays.stream(EtcdError.values()).map(EtcdError::id).collect(Collectors.toSet()).size());
    for (EtcdError error : EtcdError.values()) {
      assertTrue(error.id() >= 1 && error.id() <= Byte.MAX_VALUE, error.name());
      assertSame(error, EtcdError.byId(error.id()));
    }
  }

  @Test
  void persistedIdsAreStable() {
    assertEquals(1, EtcdError.EMPTY_KEY.id());
    assertEquals(9, EtcdError.COMPACTED.id());
    assertEquals(37, EtcdError.PERMISSION_DENIED.id());
    assertEquals(63, EtcdError.DEADLINE_EXCEEDED.id());
  }

  @Test
  void rejectsUnknownIds() {
    assertThrows(IllegalArgumentException.class, () -> EtcdError.byId(0));
    assertThrows(IllegalArgumentException.class, () -> EtcdError.byId(-1));
    assertThrows(IllegalArgumentException.class, () -> EtcdError.byId(Byte.MAX_VALUE + 1));
  }

  @Test
  void messagesAreUniqueAndPrefixed() {
    assertEquals(
        EtcdError.values().length,
        Arrays.stream(EtcdError.values())
            .map(EtcdError::message)
            .collect(Collectors.toSet())
            .size());
    for (EtcdError error : EtcdError.values()) {
      assertTrue(error.message().startsWith("etcdserver: "), error.name());
    }
  }

  @Test
  void messagesAndCodesMatchEtcd() {
    assertCodeAndMessage(EtcdError.EMPTY_KEY, 3, "etcdserver: key is not provided");
    assertCodeAndMessage(
        EtcdError.COMPACTED, 11, "etcdserver: mvcc: required revision has been compacted");
    assertCodeAndMessage(
        EtcdError.FUTURE_REV, 11, "etcdserver: mvcc: required revision is a future revision");
    assertCodeAndMessage(EtcdError.NO_SPACE, 8, "etcdserver: mvcc: database space exceeded");
    assertCodeAndMessage(EtcdError.LEASE_NOT_FOUND, 5, "etcdserver: requested lease not found");
    assertCodeAndMessage(EtcdError.PEER_URL_EXIST, 9, "etcdserver: Peer URLs already exists");
    assertCodeAndMessage(
        EtcdError.TOO_MANY_REQUESTS, 14, "etcdserver: too many requests; retry later");
    assertCodeAndMessage(
        EtcdError.MEMBER_NOT_ENOUGH_STARTED,
        2,
        "etcdserver: re-configuration failed due to not enough started members");
    assertCodeAndMessage(EtcdError.PERMISSION_DENIED, 7, "etcdserver: permission denied");
    assertCodeAndMessage(EtcdError.INVALID_AUTH_TOKEN, 16, "etcdserver: invalid auth token");
    assertCodeAndMessage(EtcdError.NO_LEADER, 14, "etcdserver: no leader");
    assertCodeAndMessage(EtcdError.NOT_LEADER, 9, "etcdserver: not leader");
    assertCodeAndMessage(EtcdError.TIMEOUT, 14, "etcdserver: request timed out");
    assertCodeAndMessage(EtcdError.CORRUPT, 15, "etcdserver: corrupt cluster");
    assertCodeAndMessage(
        EtcdError.NOT_SUPPORTED_FOR_LEARNER, 9, "etcdserver: rpc not supported for learner");
  }

  private static void assertCodeAndMessage(EtcdError error, int code, String message) {
    assertEquals(code, error.code());
    assertEquals(message, error.message());
  }
}
