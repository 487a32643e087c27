package io.tidemark.member.datadir;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.metadatapb.MetadataRecord;
import io.tidemark.api.peerpb.ArchiveMark;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.transport.PeerAddressBook;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a data directory records about its member, apart from the store and the Raft log. {@link
 * MetadataRecord} describes the fields. Immutable; a method that changes nothing returns an equal
 * object.
 */
public record MemberMetadata(MetadataRecord fields) {
  private static final int MAX_PREVIOUS_MEMBERS = 64;

  /** Returns the record of a directory that holds no member yet. */
  public static MemberMetadata empty(DirectoryIdentity directory) {
    return new MemberMetadata(MetadataRecord.getDefaultInstance())
        .withLevel(SupportedLevels.OF_PROCESS.min())
        .withDirectory(directory);
  }

  /** Returns the record of a member that has just bootstrapped or joined a cluster. */
  public static MemberMetadata of(RaftMemberConfig config) {
    return empty(config.directory()).withIdentity(config).withInstanceId(config.instanceId());
  }

  /**
   * Returns the error if this build does not support a feature level.
   *
   * @param action what the member is about to do, such as "join cluster 7"
   */
  public static Optional<String> checkLevel(String action, int level, String release) {
    // The levels start again at 1 in release 0.5, so the number alone does not identify the
    // formats.
    if (release.matches("0\\.[1-4]")) {
      return Optional.of(
          "Tidemark %s cannot %s: %s"
              .formatted(TidemarkVersion.TIDEMARK, action, TidemarkVersion.earlierRelease("it")));
    }
    try {
      SupportedLevels.OF_PROCESS.require(level, release);
      return Optional.empty();
    } catch (IllegalStateException e) {
      return Optional.of(
          "Tidemark %s cannot %s, and has changed nothing: %s"
              .formatted(TidemarkVersion.TIDEMARK, action, e.getMessage()));
    }
  }

  /** Returns the ID and the peer URLs of each member that has a URL that can be dialed. */
  public static List<PeerInfo> toPeers(List<Member> members) {
    List<PeerInfo> peers = new ArrayList<>();
    for (Member member : members) {
      List<URI> urls = PeerAddressBook.dialableUrls(member.getPeerURLsList());
      if (!urls.isEmpty()) {
        peers.add(new PeerInfo(member.getID(), Long.toHexString(member.getID()), urls));
      }
    }
    return peers;
  }

  /** Returns whether the member has bootstrapped or joined a cluster. */
  public boolean hasMember() {
    return fields.getMemberId() != 0;
  }

  public DirectoryIdentity directory() {
    return DirectoryIdentity.of(fields.getDirectory());
  }

  /** Returns the ID of the timeline, or an empty string if there is none yet. */
  public String timeline() {
    return fields.getDirectory().getTimeline();
  }

  public InitialCluster initialCluster() {
    return new InitialCluster(fields.getClusterId(), fields.getInitialMembersList());
  }

  public MemberMetadata withAuthEnabled() {
    return of(fields.toBuilder().setAuthWasEnabled(true));
  }

  /** Returns the latest recorded members, or the initial ones before the first entry. */
  public List<Member> memberList() {
    return fields.getMembersCount() > 0 ? fields.getMembersList() : fields.getInitialMembersList();
  }

  /** Returns the addresses of the {@link #memberList}. */
  public List<PeerInfo> members() {
    return toPeers(memberList());
  }

  /** Returns whether the store has ever held members, even if it has lost them in a crash. */
  public boolean hasAppliedEntries() {
    return fields.getMembersCount() > 0;
  }

  /** Returns the configuration from the flags, with the recorded identity in place of theirs. */
  public RaftMemberConfig override(RaftMemberConfig flags) {
    return flags
        .withIdentity(
            fields.getClusterId(), fields.getMemberId(), toPeers(fields.getInitialMembersList()))
        .withDirectory(directory());
  }

  /**
   * Returns a copy with the IDs and the initial cluster of a configuration, and no later members.
   */
  public MemberMetadata withIdentity(RaftMemberConfig config) {
    return of(
        fields.toBuilder()
            .setClusterId(config.clusterId())
            .setMemberId(config.memberId())
            .clearInitialMembers()
            .addAllInitialMembers(config.initialCluster().initialMembers())
            .clearMembers()
            .clearPreviousMembers()
            .clearMembersIndex());
  }

  /** Returns a copy with another identity of the directory. A fence ends with its timeline. */
  public MemberMetadata withDirectory(DirectoryIdentity directory) {
    return of(fields.toBuilder().setDirectory(directory.toProto()))
        .withFenced(fields.getFenced() && directory.timeline().equals(timeline()));
  }

  /**
   * Returns a copy with the members after the entry at {@code index}, unless it has those of a
   * later entry. The store can be behind the record while the log is replayed after a crash.
   */
  public MemberMetadata withMembers(long index, List<Member> table) {
    List<Member> members =
        table.stream().map(m -> m.toBuilder().clearClientURLs().build()).toList();
    return members.isEmpty()
            || index < fields.getMembersIndex()
            || members.equals(fields.getMembersList())
        ? this
        : of(
            fields.toBuilder()
                .clearMembers()
                .addAllMembers(members)
                .setMembersIndex(index)
                .clearPreviousMembers()
                .addAllPreviousMembers(previousOf(addressesOf(members))));
  }

  private static List<Member> addressesOf(List<Member> members) {
    return members.stream()
        .map(m -> Member.newBuilder().setID(m.getID()).addAllPeerURLs(m.getPeerURLsList()).build())
        .toList();
  }

  /** After several updates in a row, a member may listen at any URL that it has had since. */
  private List<Member> previousOf(List<Member> members) {
    Set<Long> ids = members.stream().map(Member::getID).collect(Collectors.toSet());
    return Stream.concat(
            fields.getPreviousMembersList().stream(), addressesOf(fields.getMembersList()).stream())
        .filter(known -> ids.contains(known.getID()) && known.getID() != fields.getMemberId())
        .filter(known -> !members.contains(known))
        .distinct()
        .limit(MAX_PREVIOUS_MEMBERS)
        .toList();
  }

  /** Returns the URLs that a member had before an update, unless it has responded at a new one. */
  public List<URI> previousUrls(long id) {
    return toPeers(fields.getPreviousMembersList()).stream()
        .filter(peer -> peer.id() == id)
        .flatMap(peer -> peer.peerUrls().stream())
        .toList();
  }

  /** Returns a copy without the previous URLs of a member, if it still has the given ones. */
  public MemberMetadata withoutPreviousUrls(PeerInfo responded) {
    List<Member> kept =
        fields.getPreviousMembersList().stream()
            .filter(
                previous -> previous.getID() != responded.id() || !members().contains(responded))
            .toList();
    return of(fields.toBuilder().clearPreviousMembers().addAllPreviousMembers(kept));
  }

  /** Returns a copy with a feature level, unless it has a higher one. */
  public MemberMetadata withLevel(FeatureLevel level) {
    return level.number() <= fields.getFeatureLevel()
        ? this
        : of(
            fields.toBuilder()
                .setFeatureLevel(level.number())
                .setFeatureLevelRelease(level.release()));
  }

  /** Returns a copy with an instance ID, unless that is empty. */
  public MemberMetadata withInstanceId(String id) {
    return id.isBlank() ? this : of(fields.toBuilder().setInstanceId(id));
  }

  public MemberMetadata withArchive(ArchiveMark mark) {
    return of(fields.toBuilder().setArchive(mark));
  }

  public MemberMetadata withFenced(boolean fenced) {
    return of(fields.toBuilder().setFenced(fenced));
  }

  public MemberMetadata withForceRequired(boolean required) {
    return of(fields.toBuilder().setForceRequired(required));
  }

  MemberMetadata withLogCreated(boolean created) {
    return of(fields.toBuilder().setLogCreated(created));
  }

  /**
   * Returns a copy for the next start. Its incarnation is at least the wall-clock time, so that it
   * still increases after the directory was replaced with an older copy.
   */
  MemberMetadata withNextIncarnation(long nowMillis) {
    return of(fields.toBuilder().setIncarnation(Math.max(fields.getIncarnation() + 1, nowMillis)));
  }

  private static MemberMetadata of(MetadataRecord.Builder fields) {
    return new MemberMetadata(fields.build());
  }
}
