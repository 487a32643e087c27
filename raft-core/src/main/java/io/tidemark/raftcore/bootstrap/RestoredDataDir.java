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
  public static final String BUILDING = "member.restoring";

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
    T fill(Path store, InitialCluster genesis) throws IOException;
  }

  /**
   * Lays out a member's data directory. It appears at once and whole; what an interrupted attempt
   * left is begun again.
   *
   * @return what the filler returned
   * @throws IOException if the directory holds a member already, or the store can't be filled
   */
  public static <T> T layOut(RaftMemberConfig settings, StoreLoader<T> filler) throws IOException {
    Path data = settings.dataDirectory();
    Path member = data.resolve("member");
    if (Files.exists(member)) {
      throw new IOException(member + " is there already");
    }
    Path building = data.resolve(BUILDING);
    Path store = StoreDirectory.layOut(building.resolve("kv"));
    MemberIdentityFile.mark(building, settings); // and closes it to others
    T told = filler.fill(store, settings.genesis());
    Files.move(building, member, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.syncEntries(data);
    return told;
  }
}
