package io.tidemark.raftcore.ratis.workaround;

import io.tidemark.common.io.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * Writes the term and the vote in Ratis's place, and in its format. Ratis renames its temporary
 * file even if the write has failed, so a full disk would replace them with an empty file.
 * Thread-safe.
 */
public final class HardStateWriter implements RaftStorage, RaftStorageMetadataFile {
  private static final String FIELD = "storage";
  private static final String TEMP_FILE = "raft-meta.tmp";

  private final RaftStorage storage;
  private final Consumer<IOException> onFatalError;
  private RaftStorageMetadata stored;
  private volatile boolean writing;

  private HardStateWriter(RaftStorage storage, Consumer<IOException> onFatalError)
      throws IOException {
    this.storage = storage;
    this.onFatalError = onFatalError;
    this.stored = storage.getMetadataFile().getMetadata();
  }

  /**
   * Writes the first term into the directory of a new log, before Ratis opens it and does so. Does
   * nothing if the directory has other files.
   */
  public static void initialize(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(Files.createDirectories(directory))) {
      if (files.allMatch(file -> file.endsWith(TEMP_FILE))) {
        write(directory, RaftStorageMetadata.getDefault());
        DurableFiles.fsyncDirectory(directory);
      }
    }
  }

  /**
   * Takes over the writes of a division whose log is open.
   *
   * @param onFatalError called if a write fails, because Ratis would go on in the new term
   */
  public static HardStateWriter install(
      RaftServer.Division division, Consumer<IOException> onFatalError) throws IOException {
    synchronized (division) { // Ratis writes under this lock
      HardStateWriter writer = new HardStateWriter(division.getRaftStorage(), onFatalError);
      RatisReflection.setField(division.getRaftLog(), FIELD, writer);
      return writer;
    }
  }

  @Override
  public synchronized RaftStorageMetadata getMetadata() {
    return stored;
  }

  /** Like Ratis, leaves the fsync of the directory to the caller. */
  @Override
  public synchronized void persist(RaftStorageMetadata metadata) throws IOException {
    if (metadata.equals(stored)) {
      return;
    }
    writing = true;
    try {
      write(getStorageDir().getCurrentDir().toPath(), metadata);
    } catch (IOException e) {
      onFatalError.accept(e);
      throw e;
    } finally {
      writing = false;
    }
    stored = metadata;
  }

  private static void write(Path directory, RaftStorageMetadata metadata) throws IOException {
    Path temp = directory.resolve(TEMP_FILE);
    String vote = Objects.toString(metadata.getVotedFor(), "");
    Files.writeString(temp, "term=" + metadata.getTerm() + "\nvotedFor=" + vote + "\n");
    DurableFiles.fsyncFile(temp);
    Files.move(temp, directory.resolve("raft-meta"), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Returns whether a write waits for the disk. Does not block. */
  public boolean isWriting() {
    return writing;
  }

  @Override
  public RaftStorageMetadataFile getMetadataFile() {
    return this;
  }

  @Override
  public void initialize() throws IOException {
    storage.initialize();
  }

  @Override
  public RaftStorageDirectory getStorageDir() {
    return storage.getStorageDir();
  }

  @Override
  public RaftServerConfigKeys.Log.CorruptionPolicy getLogCorruptionPolicy() {
    return storage.getLogCorruptionPolicy();
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
