package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.BindException;
import org.junit.jupiter.api.Test;

final class StorageOpenerTest {
  /** A port that is in use must not be reported as a problem with the log. */
  @Test
  void recognizesBindFailure() {
    assertTrue(StorageOpener.isBindFailure(new BindException("Address already in use")));
    assertTrue(
        StorageOpener.isBindFailure(
            new IllegalStateException(
                new IOException("bind(..) failed with error(-98): Address already in use"))));
    assertFalse(StorageOpener.isBindFailure(new IOException("checksum of entry 7 is wrong")));
    assertFalse(StorageOpener.isBindFailure(new IllegalStateException()));
  }
}
