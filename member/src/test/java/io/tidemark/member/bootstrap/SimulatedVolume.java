package io.tidemark.member.bootstrap;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.raftcore.config.PeerInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A data directory: everything that survives a crash of its process. */
final class SimulatedVolume {
  @Nullable DirectoryIdentity directory;
  long clusterId;

  /** 0 while the directory has no identity file. */
  long memberId;

  List<PeerInfo> initialMembers = List.of();
  long term;
  final List<Entry> log = new ArrayList<>();
  int committed;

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
    if (!log.isEmpty()) {
      return log.get(log.size() - 1);
    }
    List<Member> initial =
        initialMembers.stream()
            .map(m -> Member.newBuilder().setID(m.id()).addAllPeerURLs(m.urlStrings()).build())
            .toList();
    return new Entry(0, initial, Set.of());
  }

  /** Returns the members that this one knows, as its members file does. */
  List<PeerInfo> peers() {
    return committed == 0 ? initialMembers : table().stream().map(SimulatedProcess::peer).toList();
  }

  List<PeerInfo> voters() {
    return committed == 0
        ? initialMembers
        : table().stream().filter(m -> !m.getIsLearner()).map(SimulatedProcess::peer).toList();
  }
}
