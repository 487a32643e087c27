package io.tidemark.backup.archive;

import io.tidemark.backup.PendingBump;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.clusterconfig.model.RestoreConfig;
import io.tidemark.member.config.RaftMemberConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --restore-url}: creates the data directory of an initial member from an
 * archive.
 *
 * <p>Each member restores by itself, and Raft would not notice if "the latest" meant different data
 * to them. A member therefore fixes its point first, and forms a cluster only with members that
 * have the same one. Immutable; blocks on I/O. All exceptions have user-facing messages.
 */
public final class MemberRestore {
  private static final Logger LOG = LoggerFactory.getLogger(MemberRestore.class);
  private static final String TIMELINE_FLAG = "--restore-timeline";

  private static final ArchiveListener WARNINGS =
      problem ->
          LOG.atWarn().addKeyValue("error", problem).log("skipping an object of the archive");

  private final RestoreConfig config;
  private final String timeline;
  private final RestorePoint point;
  private final long stateId;

  /** Objects that are uploaded after the point was chosen must not change it. */
  private final long lastIndex;

  /** Null keeps the restored revision. */
  private final @Nullable PendingBump bump;

  private MemberRestore(RestoreConfig config, Archive archive) throws IOException {
    this.config = config;
    Catalog catalog = archive.catalog(config.timeline(), TIMELINE_FLAG);
    this.timeline = catalog.timeline();
    this.point =
        config.revision() == 0 ? RestorePoint.LATEST : RestorePoint.ofRevision(config.revision());
    RestorePlan plan = RestorePlan.find(archive, catalog, point, WARNINGS);
    this.stateId = plan.stateId();
    this.lastIndex = plan.chain().end().lastIndex();
    this.bump = archive.bumpFor(config.bumpRevision());
  }

  /** Lists the archive, and chooses the point to restore. */
  public static MemberRestore plan(RestoreConfig config) throws IOException {
    try (Archive archive = Archive.open(config.url(), config.keyFile())) {
      return new MemberRestore(config, archive);
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    }
  }

  /** Returns the configuration of a member that tells its peers which state it restores. */
  public RaftMemberConfig withOrigin(RaftMemberConfig member) {
    long bumpId = bump == null ? 0 : 31 * bump.rule().known() + bump.rule().fallback();
    return member.withDirectory(member.directory().restoredFrom(31 * stateId + bumpId));
  }

  /** Creates the data directory. Blocks for as long as that takes. */
  public void run(RaftMemberConfig member) throws IOException {
    LOG.atInfo()
        .addKeyValue("timeline", timeline)
        .addKeyValue("point", point)
        .log("restoring from the archive");

    Path scratch = member.dataDirectory().resolve(SnapshotRestore.SCRATCH_DIRECTORY);
    try (Archive archive = Archive.open(config.url(), config.keyFile());
        ArchiveRestorer restorer = new ArchiveRestorer(archive, scratch, WARNINGS)) {
      Catalog catalog = new Catalog(archive, timeline).upTo(lastIndex);
      ArchiveRestorer.Result result = restorer.restore(catalog, point, member.mvccLimits());
      if (result.plan().stateId() != stateId) {
        throw new IOException(
            "the segment after "
                + point
                + " is damaged, so the members could restore different states; delete it from the archive, or restore a snapshot file");
      }
      SnapshotRestore.restore(result.file(), member, bump);
      LOG.atInfo().addKeyValue("revision", result.revision()).log("restored from the archive");
    }
  }
}
