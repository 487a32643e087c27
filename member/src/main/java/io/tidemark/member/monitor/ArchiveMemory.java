package io.tidemark.member.monitor;

import io.tidemark.api.peerpb.ArchiveMark;
import io.tidemark.member.datadir.MetadataFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * Remembers in the data directory that the cluster has written an archive to a backup URL. A share
 * that is not mounted looks like a new archive, and only this tells them apart. A follower learns
 * it from its peers, because it may never have had the share.
 *
 * <p>Thread-safe. A method that throws {@link IOException} blocks for an fsync if the mark changes.
 */
public final class ArchiveMemory {
  private final MetadataFile metadata;
  private final PeerProber prober;
  private final int location;

  /** Creates the memory for the normalized form of a {@code --backup-url}. */
  public ArchiveMemory(MetadataFile metadata, PeerProber prober, String url) {
    this.metadata = metadata;
    this.prober = prober;
    this.location = url.hashCode();
  }

  /** Records in a new data directory the archive and the timeline that it was restored from. */
  public static void recordOrigin(Path dataDirectory, String url, String timeline)
      throws IOException {
    ArchiveMark mark =
        ArchiveMark.newBuilder().setLocation(url.hashCode()).setTimeline(timeline).build();
    MetadataFile.open(dataDirectory.resolve("member")).update(stored -> stored.withArchive(mark));
  }

  /** Records that the archive has a snapshot of the cluster's current timeline. */
  public void record() throws IOException {
    metadata.update(stored -> stored.withArchive(current()));
  }

  /** Records the same if a peer has. */
  public void learnFromPeers() throws IOException {
    if (!stored().equals(current()) && prober.hasSeen(current()::equals)) {
      record();
    }
  }

  /**
   * Returns whether an archive at any URL has had a snapshot of the cluster's current timeline. The
   * members may reach one share by different paths.
   */
  public boolean hasCurrentTimeline() {
    Predicate<ArchiveMark> isCurrent = mark -> mark.getTimeline().equals(metadata.get().timeline());
    return isCurrent.test(stored()) || prober.hasSeen(isCurrent);
  }

  /** Returns whether the archive has had a snapshot, possibly before a recovery. */
  public boolean hasExisted() {
    ArchiveMark mark = stored();
    return !mark.getTimeline().isEmpty() && mark.getLocation() == location;
  }

  private ArchiveMark stored() {
    return metadata.get().fields().getArchive();
  }

  private ArchiveMark current() {
    return ArchiveMark.newBuilder()
        .setLocation(location)
        .setTimeline(metadata.get().timeline())
        .build();
  }
}
