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
 * The data directory of a founder that begins with a filled store and an empty log.
 *
 * <p>Every founder needs an equal store, at a position above the one of a new store. A founder
 * without it is sent a snapshot of it, as any member that is too far behind. Blocks on the disk.
 */
public final class RestoredDataDir {
  /** The member directory in the data directory until the restore is complete. */
  public static final String STAGING_DIRECTORY = "member.restoring";

  private RestoredDataDir() {}

  /**
   * Fills a store.
   *
   * @param <T> what there is to tell about it
   */
  @FunctionalInterface
  public interface StoreLoader<T> {
    /**
     * Makes the store in an absent directory, whole and durable, the genesis in it.
     *
     * @throws IOException if there is no store to be had
     */
    T load(Path store, InitialCluster initialCluster) throws IOException;
  }

  /**
   * Lays out a member's data directory. It appears at once and whole; what an interrupted attempt
   * left is begun again.
   *
   * @return what the filler returned
   * @throws IOException if the directory holds a member already, or the store can't be filled
   */
  public static <T> T create(RaftMemberConfig config, StoreLoader<T> loader) throws IOException {
    Path data = config.dataDirectory();
    Path member = data.resolve("member");
    if (Files.exists(member)) {
      throw new IOException(member + " is there already");
    }
    Path staging = data.resolve(STAGING_DIRECTORY);
    Path store = StoreDirectory.initialize(staging.resolve("kv"));
    MemberIdentityFile.write(staging, config); // and closes it to others
    T result = loader.load(store, config.initialCluster());
    Files.move(staging, member, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.fsyncDirectory(data);
    return result;
  }
}
