package io.tidemark.raftcore.testing;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.SizeInBytes;

/** Creates freshly formatted Ratis storage, like that of a member that has never started. */
public final class EmptyRaftStorage {
  private EmptyRaftStorage() {}

  /** Creates the storage in a subdirectory of {@code parent}. */
  public static RaftStorage createIn(Path parent) throws IOException {
    RaftStorage storage =
        RaftStorage.newBuilder()
            .setDirectory(parent.resolve("group").toFile())
            .setOption(StartupOption.FORMAT)
            .setLogCorruptionPolicy(CorruptionPolicy.EXCEPTION)
            .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
            .build();
    storage.initialize();
    return storage;
  }
}
