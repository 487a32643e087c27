package io.tidemark.member.bootstrap;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.log.LogPosition;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.EtcdPlaceholders;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.member.datadir.MemberStorage;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.member.datadir.RecoveryAdvice;
import io.tidemark.member.store.StoreDirectory;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.lease.LeaseSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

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

  /**
   * The applied position of a restored store. It is past the start of the log, so that an initial
   * member that was not restored receives a snapshot instead of replaying the log on an empty
   * store.
   */
  static final LogPosition RESTORED_POSITION = new LogPosition(1, 1);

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
     * @param contents receives the restored data, so that the members can tell whether they were
     *     restored from the same backup
     * @throws IOException if the store cannot be created
     */
    T load(Path store, InitialCluster initialCluster, Checksum contents) throws IOException;
  }

  /**
   * Creates the member directory atomically. Discards the files of an interrupted earlier attempt.
   *
   * @param level the feature level of the store, which releases without it must refuse
   * @return the loader's result
   * @throws IOException if the data directory already holds a member, or the loader fails
   */
  public static <T> T create(RaftMemberConfig config, FeatureLevel level, StoreLoader<T> loader)
      throws IOException {
    Path data = config.dataDirectory();
    Path member = data.resolve("member");
    if (MetadataFile.read(member).filter(MemberMetadata::hasMember).isPresent()) {
      throw new IOException(member + " already exists");
    }
    Path staging = DurableFiles.createDirectories(data.resolve(STAGING_DIRECTORY));
    MemberStorage.restrictPermissions(staging);
    Path store = StoreDirectory.initialize(staging.resolve("kv"));
    Checksum contents = new CRC32C();
    T result;
    try {
      result = loader.load(store, config.initialCluster(), contents);
    } catch (StorageException e) {
      throw new IOException(
          "cannot restore into %s: %s; fix the cause and restore again"
              .formatted(data, RecoveryAdvice.rootCauseMessage(e)),
          e);
    }
    DirectoryIdentity directory = config.directory();
    MetadataFile.write(
        staging,
        MemberMetadata.of(config)
            .withLevel(level)
            .withDirectory(
                directory.origin() != 0 ? directory : directory.restoredFrom(contents.getValue())));
    EtcdPlaceholders.create(staging);
    // With --autopilot, the directory ID was stored before the restore began.
    Files.deleteIfExists(member.resolve(MetadataFile.PENDING_NAME));
    DurableFiles.move(staging, member);
    return result;
  }

  /**
   * Records the new cluster in a store that holds the backup's contents, and completes the store at
   * {@code revision}.
   */
  public static void finishStore(BulkLoader loader, InitialCluster initialCluster, long revision) {
    loader.tablePut(
        SystemTable.META,
        MemberTable.CLUSTER_ID_KEY,
        MemberTable.encodeId(initialCluster.clusterId()));
    loader.tablePut(SystemTable.META, LeaseSchema.RESTORED_KEY, ByteString.EMPTY);
    for (Member initialMember : initialCluster.initialMembers()) {
      loader.tablePut(
          SystemTable.MEMBER,
          MemberTable.encodeId(initialMember.getID()),
          initialMember.toByteString());
    }
    loader.finish(revision, RESTORED_POSITION);
  }
}
