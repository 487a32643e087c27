package io.tidemark.member.config;

import io.tidemark.api.peerpb.DataDirectory;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * The identity of a data directory and of the cluster history that it holds.
 *
 * <p>Member IDs and cluster IDs follow from the flags, so two clusters can share them. A
 * <em>timeline</em> cannot be repeated: it is chosen at random when a cluster is bootstrapped,
 * restored or forced into a new cluster. Compare PostgreSQL's system identifier and timeline, and
 * Kafka's directory ID (KIP-853).
 *
 * @param id random
 * @param origin a checksum of the backup from which the cluster was restored; 0 if it began empty
 * @param timeline the ID of the timeline; empty until the initial members have agreed on one
 * @param ancestors the timelines that {@code --force-new-cluster} left on the way to this one,
 *     oldest first. Each maps to the ID of the member that fenced it, or to {@link #NO_FENCE}.
 * @param initialDirectories the IDs of the directories that began the timeline, by member ID
 * @param admittedDirectories the same for the other initial members: the first directory of each
 *     that asked this one to be admitted
 */
public record DirectoryIdentity(
    long id,
    long origin,
    String timeline,
    Map<String, Long> ancestors,
    Map<Long, Long> initialDirectories,
    Map<Long, Long> admittedDirectories) {
  /** Tidemark 0.5.0 stored this for a forced learner or read replica, which set no fence. */
  public static final long NO_FENCE = 0;

  /**
   * Beyond this number, only timelines with other members are recorded, so that a flag that stays
   * set does not grow the list. No ancestor is ever dropped.
   */
  private static final int ANCESTORS_ALWAYS_RECORDED = 16;

  public DirectoryIdentity {
    ancestors = Collections.unmodifiableMap(new LinkedHashMap<>(ancestors));
    initialDirectories = Collections.unmodifiableMap(new TreeMap<>(initialDirectories));
    admittedDirectories = Collections.unmodifiableMap(new TreeMap<>(admittedDirectories));
  }

  /** Returns the identity of a new, empty directory. */
  public static DirectoryIdentity create(RandomGenerator random) {
    return new DirectoryIdentity(random.nextLong() | 1, 0, "", Map.of(), Map.of(), Map.of());
  }

  /** The inverse of {@link #toProto}. */
  public static DirectoryIdentity of(DataDirectory directory) {
    Map<String, Long> ancestors = new LinkedHashMap<>();
    directory.getAncestorsList().forEach(a -> ancestors.put(a.getTimeline(), a.getFencedBy()));
    return new DirectoryIdentity(
        directory.getId(),
        directory.getOrigin(),
        directory.getTimeline(),
        ancestors,
        toMap(directory.getInitialDirectoriesList()),
        toMap(directory.getAdmittedDirectoriesList()));
  }

  private static Map<Long, Long> toMap(List<DataDirectory.Entry> entries) {
    Map<Long, Long> map = new TreeMap<>();
    entries.forEach(entry -> map.put(entry.getMemberId(), entry.getDirectoryId()));
    return map;
  }

  /** Returns a new timeline ID. It begins with the time, so that a list of backups sorts by age. */
  public static String newTimeline() {
    return DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z-'", Locale.ROOT)
            .format(Instant.now().atOffset(ZoneOffset.UTC))
        + Long.toHexString(new SecureRandom().nextLong());
  }

  public boolean hasTimeline() {
    return !timeline.isEmpty();
  }

  /** Returns a copy for a directory that is restored from the backup with this checksum. */
  public DirectoryIdentity restoredFrom(long checksum) {
    return new DirectoryIdentity(
        id, checksum | 1L << 63, timeline, ancestors, initialDirectories, admittedDirectories);
  }

  /** Returns a copy on the timeline of another directory. */
  public DirectoryIdentity onTimelineOf(DirectoryIdentity other) {
    return new DirectoryIdentity(
        id,
        other.origin,
        other.timeline,
        other.ancestors,
        other.initialDirectories,
        other.admittedDirectories);
  }

  /** Returns a copy on a new timeline that begins with the given directories. */
  public DirectoryIdentity onNewTimeline(String newTimeline, Map<Long, Long> directories) {
    return new DirectoryIdentity(id, origin, newTimeline, Map.of(), directories, Map.of());
  }

  /**
   * Returns a copy on a new timeline that continues the history of this directory alone.
   *
   * @param fencedBy the ID of the local member
   * @param alone whether it knows no other member of that timeline
   */
  public DirectoryIdentity forked(String newTimeline, long fencedBy, boolean alone) {
    Map<String, Long> left = new LinkedHashMap<>(ancestors);
    if (hasTimeline() && (!alone || left.size() < ANCESTORS_ALWAYS_RECORDED)) {
      left.put(timeline, fencedBy);
    }
    return new DirectoryIdentity(id, origin, newTimeline, left, Map.of(), Map.of());
  }

  /** Returns the oldest ancestor, or an empty string if there is none. */
  public String firstAncestor() {
    return ancestors.keySet().stream().findFirst().orElse("");
  }

  /** Returns a copy that has admitted a directory of another initial member. */
  public DirectoryIdentity admitting(long memberId, long directoryId) {
    Map<Long, Long> admitted = new TreeMap<>(admittedDirectories);
    admitted.put(memberId, directoryId);
    return new DirectoryIdentity(id, origin, timeline, ancestors, initialDirectories, admitted);
  }

  /**
   * Returns the ID of the only directory that may run as an initial member, or 0 if none is known.
   */
  public long directoryOf(long memberId) {
    return initialDirectories.getOrDefault(
        memberId, admittedDirectories.getOrDefault(memberId, 0L));
  }

  public DataDirectory toProto() {
    DataDirectory.Builder proto = DataDirectory.newBuilder();
    ancestors.forEach((left, by) -> proto.addAncestorsBuilder().setTimeline(left).setFencedBy(by));
    return proto
        .setId(id)
        .setOrigin(origin)
        .setTimeline(timeline)
        .addAllInitialDirectories(toEntries(initialDirectories))
        .addAllAdmittedDirectories(toEntries(admittedDirectories))
        .build();
  }

  private static List<DataDirectory.Entry> toEntries(Map<Long, Long> map) {
    return map.entrySet().stream()
        .map(entry ->
            DataDirectory.Entry.newBuilder()
                .setMemberId(entry.getKey())
                .setDirectoryId(entry.getValue())
                .build())
        .toList();
  }
}
