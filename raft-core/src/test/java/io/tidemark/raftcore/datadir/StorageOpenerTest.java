package io.tidemark.raftcore.datadir;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.BindException;
import org.junit.jupiter.api.Test;

final class StorageOpenerTest {
  /** A port that somebody else has says nothing of the log. */
  @Test
  void aFailureToBindIsToldApart() {
    assertTrue(StorageOpener.isFailureToBind(new BindException("Address already in use")));
    assertTrue(
        StorageOpener.isFailureToBind(
            new IllegalStateException(
                new IOException("bind(..) failed with error(-98): Address already in use"))));
    assertFalse(StorageOpener.isFailureToBind(new IOException("checksum of entry 7 is wrong")));
    assertFalse(StorageOpener.isFailureToBind(new IllegalStateException()));
  }
}
