package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.raftcore.config.PeerInfo;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A data directory: everything that survives a crash of its process. */
final class SimulatedVolume {
  @Nullable DirectoryIdentity directory;
  long clusterId;

  /** 0 while the directory holds no member. */
  long memberId;

  List<PeerInfo> initialMembers = List.of();
  String instanceId = "";
  boolean fenced;
  long term;
  final List<Entry> log = new ArrayList<>();
  int committed;
  private @Nullable MemberMetadata record;
  private List<Object> recordedState = List.of();

  /**
   * A log entry, with the membership that results from it. Two entries are the same only if they
   * are the same object.
   */
  static final class Entry {
    final long term;
    final List<Member> members;
    final Set<Long> removed;

    Entry(long term, List<Member> members, Set<Long> removed) {
      this.term = term;
      this.members = members;
      this.removed = removed;
    }
  }

  @Override
  public String toString() {
    return "%nmember %x at term %d with %d entries: %s"
        .formatted(memberId, term, log.size(), directory);
  }

  DirectoryIdentity identity() {
    return Objects.requireNonNull(directory);
  }

  /** Returns the record. Building it for each decision would take most of a simulation's time. */
  MemberMetadata metadata() {
    List<Object> state = List.of(identity(), memberId, instanceId, fenced, initialMembers, table());
    if (record == null || !state.equals(recordedState)) {
      record = newMetadata();
      recordedState = state;
    }
    return record;
  }

  private MemberMetadata newMetadata() {
    MemberMetadata metadata =
        MemberMetadata.empty(identity()).withInstanceId(instanceId).withFenced(fenced);
    return new MemberMetadata(
            metadata.fields().toBuilder()
                .setClusterId(clusterId)
                .setMemberId(memberId)
                .addAllInitialMembers(initialTable())
                .build())
        .withMembers(committed, table());
  }

  /** Applies the whole log, removes all other members, and begins a timeline. */
  void forceNewCluster(PeerInfo self, String timeline) {
    Entry last = last();
    directory = identity().forked(timeline, memberId, last.members.size() == 1);
    fenced = false;
    initialMembers = List.of(new PeerInfo(memberId, self.name(), self.peerUrls()));
    Set<Long> removed = new HashSet<>(last.removed);
    last.members.forEach(member -> removed.add(member.getID()));
    removed.remove(memberId);
    term = Math.max(1, term);
    log.add(new Entry(term, initialTable(), removed));
    committed = log.size();
  }

  boolean isInitialMember() {
    return initialMembers.stream().anyMatch(member -> member.id() == memberId);
  }

  /** Returns the applied member table. */
  List<Member> table() {
    return committed == 0 ? List.of() : log.get(committed - 1).members;
  }

  boolean knowsRemoved(long id) {
    return committed > 0 && log.get(committed - 1).removed.contains(id);
  }

  /** Returns the last entry, or the state before the first one. */
  Entry last() {
    return log.isEmpty() ? new Entry(0, initialTable(), Set.of()) : log.get(log.size() - 1);
  }

  private List<Member> initialTable() {
    return initialMembers.stream()
        .map(m -> Member.newBuilder().setID(m.id()).addAllPeerURLs(m.urlStrings()).build())
        .toList();
  }

  /** Returns the members that this one knows, as its metadata does. */
  List<PeerInfo> peers() {
    return committed == 0 ? initialMembers : table().stream().map(SimulatedProcess::peer).toList();
  }

  List<PeerInfo> voters() {
    return committed == 0
        ? initialMembers
        : table().stream().filter(m -> !m.getIsLearner()).map(SimulatedProcess::peer).toList();
  }
}
