package io.tidemark.standby.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EtcdReleaseTest {
  @ParameterizedTest
  @CsvSource({
    "3.4.37, true, true, true",
    "3.5.4, true, true, true",
    "3.5.5, false, true, true",
    "3.5.17, false, true, true",
    "3.5.18, false, false, true",
    "3.5.36, false, false, false",
    "3.6.0-rc.1, false, false, false",
    "3.10.0, false, false, false",
    "unknown, true, true, true"
  })
  void eachDefectEndsWithTheReleaseThatFixedIt(
      String version, boolean refused, boolean losesDeletions, boolean dropsPermissions) {
    EtcdRelease release = new EtcdRelease(version);
    assertEquals(
        List.of(refused, losesDeletions, dropsPermissions),
        List.of(
            release.refusal().isPresent(),
            release.losesCompactedDeletions(),
            release.dropsPermissionsBehindAlarm()));
  }
}
