package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.mvcc.model.StorageException;
import io.tidemark.raftcore.CorruptDataException;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.protocol.exceptions.ChecksumException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the exact text of the advice to operators. */
class RecoveryAdviceTest {
  private static final IOException DISK_FULL =
      new IOException("write failed", new IOException("No space left on device"));

  @Test
  void diskFullWhileRunning() {
    assertEquals(
        "No space left on device; the disk is full: free up space or enlarge the volume; no"
            + " acknowledged write was lost",
        RecoveryAdvice.forFailure(new RuntimeException("log failed", DISK_FULL)));
  }

  @Test
  void ioErrorWhileRunning() {
    assertEquals(
        "Input/output error; keep the data directory, fix the cause and restart the member",
        RecoveryAdvice.forFailure(
            new RuntimeException("log failed", new IOException("Input/output error"))));
  }

  @Test
  void diskFullAtStartup() {
    assertEquals(
        "failed to open the store in d: No space left on device; the disk is full: free up"
            + " space or enlarge the volume; no acknowledged write was lost",
        RecoveryAdvice.openFailure("the store", Path.of("d"), DISK_FULL).getMessage());
  }

  @Test
  void failedChecksGetTheAdviceToReplaceTheMember() {
    String replace =
        "remove this member from the cluster and add it again with an empty data directory; never"
            + " start it on an older copy of its files. If the other members are not a majority,"
            + " keep the files and restore a backup instead";
    assertEquals(
        "the log in d is corrupt or incomplete: bad; nothing was changed. If files were lost"
            + " or altered by accident, restore the exact same files; otherwise "
            + replace,
        RecoveryAdvice.openFailure("the log", Path.of("d"), new CorruptDataException("bad"))
            .getMessage());
    assertEquals(
        "bad; the member's files are corrupt: " + replace,
        RecoveryAdvice.forFailure(new RuntimeException(new ChecksumException("bad", 0))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Read-only file system",
        "Too many open files",
        "the store in d has format 04, and this version reads formats 01 to 03",
        "While lock file: d/LOCK: Resource temporarily unavailable",
        "Failed to lock storage d"
      })
  void everyOtherFailureNamesItsCause(String reason) {
    assertEquals(
        "failed to open the store in d: "
            + reason
            + "; keep the data directory, fix the cause and restart the member",
        RecoveryAdvice.openFailure("the store", Path.of("d"), new StorageException(reason))
            .getMessage());
  }
}
