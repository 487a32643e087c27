package io.tidemark.raftcore.bootstrap;

import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.MemberIdentityFile;
import io.tidemark.raftcore.snapshot.DurableFiles;
import io.tidemark.raftcore.snapshot.StoreDirectory;
import io.tidemark.statemachine.member.InitialCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Creates the data directory of an initial member from a backup, with a populated store and an
 * empty Raft log, like {@code etcdutl snapshot restore}.
 *
 * <p>All initial members need identical stores, with an applied index above that of a new store. An
 * initial member without that store receives it as a snapshot, like any follower that is too far
 * behind. Blocks on disk I/O.
 */
public final class RestoredDataDir {
  /** The name of the member directory until the restore is complete. */
  public static final String STAGING_DIRECTORY = "member.restoring";

  private RestoredDataDir() {}

  /**
   * Populates a new store.
   *
   * @param <T> the result that is returned to the caller of {@link RestoredDataDir#create}
   */
  @FunctionalInterface
  public interface StoreLoader<T> {
    /**
     * Creates a complete, fsynced store that includes the initial cluster.
     *
     * @param store the store's directory, which does not exist yet
     * @throws IOException if the store cannot be created
     */
    T load(Path store, InitialCluster initialCluster) throws IOException;
  }

  /**
   * Creates the member directory atomically. Discards the files of an interrupted earlier attempt.
   *
   * @return the loader's result
   * @throws IOException if the data directory already holds a member, or the loader fails
   */
  public static <T> T create(RaftMemberConfig config, StoreLoader<T> loader) throws IOException {
    Path data = config.dataDirectory();
    Path member = data.resolve("member");
    if (Files.exists(member)) {
      throw new IOException(member + " already exists");
    }
    Path staging = data.resolve(STAGING_DIRECTORY);
    Path store = StoreDirectory.initialize(staging.resolve("kv"));
    MemberIdentityFile.write(staging, config); // also restricts the directory's permissions
    T result = loader.load(store, config.initialCluster());
    Files.move(staging, member, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.fsyncDirectory(data);
    return result;
  }
}
