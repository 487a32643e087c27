package io.tidemark.raftcore.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.mvcc.model.StorageException;
import io.tidemark.raftcore.snapshot.CorruptDataException;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.protocol.exceptions.ChecksumException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Texts for administrators, exactly. */
class RecoveryAdviceTest {
  private static final IOException DISK_FULL =
      new IOException("write failed", new IOException("No space left on device"));

  @Test
  void fullDiskOfARunningMember() {
    assertEquals(
        "No space left on device; the disk is full: make room and start the member again; nothing that"
            + " was acknowledged is lost",
        RecoveryAdvice.forFailure(new RuntimeException("log failed", DISK_FULL)));
  }

  @Test
  void brokenDiskOfARunningMember() {
    assertEquals(
        "Input/output error; keep the data directory, fix the cause and start the member again",
        RecoveryAdvice.forFailure(
            new RuntimeException("log failed", new IOException("Input/output error"))));
  }

  @Test
  void fullDiskAtTheStart() {
    assertEquals(
        "can't open the store in d: No space left on device; the disk is full: make room and start the"
            + " member again; nothing that was acknowledged is lost",
        RecoveryAdvice.openFailure("the store", Path.of("d"), DISK_FULL).getMessage());
  }

  @Test
  void failedChecksGetTheAdviceToReplaceTheMember() {
    String replace =
        "remove this member from the cluster and add it again with an empty data directory; never"
            + " start it on an older copy of its files. If the other members are not a majority,"
            + " keep the files and restore a backup instead";
    assertEquals(
        "the log in d is damaged or not whole: bad; nothing was changed. If files were lost or"
            + " altered by accident, put the very same files back; else "
            + replace,
        RecoveryAdvice.openFailure("the log", Path.of("d"), new CorruptDataException("bad"))
            .getMessage());
    assertEquals(
        "bad; the member's files are damaged: " + replace,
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
        "can't open the store in d: "
            + reason
            + "; keep the data directory, fix the cause and start the member again",
        RecoveryAdvice.openFailure("the store", Path.of("d"), new StorageException(reason))
            .getMessage());
  }
}
