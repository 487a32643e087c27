package io.tidemark.raftcore.ratis.configuration;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.PeerIds;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes, decodes and finds Ratis's configuration entries.
 *
 * <p>The entry of a change also holds a command for the state machine, like the {@code Context} of
 * etcd's {@code ConfChange}. Ratis has no field for that, so it is stored in Base64 as the first
 * voter's {@code dataStreamAddress}, which is otherwise unused.
 */
public final class ConfigurationEntries {
  private ConfigurationEntries() {}

  /** Returns a configuration entry. The command may be empty. */
  public static LogEntryProto encode(long term, long index, ConfState conf, ByteString command) {
    RaftConfigurationProto.Builder body =
        RaftConfigurationProto.newBuilder()
            .addAllPeers(peers(conf.voters(), RaftPeerRole.FOLLOWER))
            .addAllListeners(peers(conf.learners(), RaftPeerRole.LISTENER));
    body.getPeersBuilder(0)
        .setDataStreamAddress(Base64.getEncoder().encodeToString(command.toByteArray()));
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setConfigurationEntry(body)
        .build();
  }

  /** Returns the members of a configuration entry. */
  public static ConfState confState(LogEntryProto entry) {
    RaftConfigurationProto body = entry.getConfigurationEntry();
    return new ConfState(ids(body.getPeersList()), ids(body.getListenersList()));
  }

  /** Returns the command of any kind of entry, which is empty if the entry has none. */
  public static ByteString command(LogEntryProto entry) {
    if (!entry.hasConfigurationEntry()) {
      return entry.getStateMachineLogEntry().getLogData();
    }
    String encoded = entry.getConfigurationEntry().getPeers(0).getDataStreamAddress();
    return ByteString.copyFrom(Base64.getDecoder().decode(encoded));
  }

  /** Returns whether a log may have a configuration entry after an index. Reads no entry. */
  public static boolean existAfter(RaftLog log, long index) {
    List<LogEntryHeader> headers = headersAfter(log, index);
    return headers == null || !headers.isEmpty();
  }

  /**
   * Returns the configuration entries after an index, or null if a purge or a truncation has
   * interfered. Blocks on disk I/O if one is not cached.
   */
  public static @Nullable List<LogEntryProto> after(RaftLog log, long index) {
    List<LogEntryHeader> headers = headersAfter(log, index);
    if (headers == null) {
      return null;
    }
    List<LogEntryProto> entries = new ArrayList<>();
    for (LogEntryHeader header : headers) {
      try {
        LogEntryProto entry = log.get(header.getIndex());
        if (entry == null || entry.getTerm() != header.getTerm()) {
          return null;
        }
        entries.add(entry);
      } catch (RaftLogIOException e) {
        if (header.getTermIndex().equals(log.getTermIndex(header.getIndex()))) {
          throw new UncheckedIOException(e);
        }
        return null;
      }
    }
    return entries;
  }

  private static @Nullable List<LogEntryHeader> headersAfter(RaftLog log, long index) {
    try {
      return Stream.of(log.getEntries(index + 1, Long.MAX_VALUE))
          .filter(header -> header.getLogEntryBodyCase() == LogEntryBodyCase.CONFIGURATIONENTRY)
          .toList();
    } catch (IndexOutOfBoundsException purged) {
      return null;
    }
  }

  public static RaftPeerProto peer(long id, RaftPeerRole role) {
    return RaftPeerProto.newBuilder()
        .setId(ByteString.copyFromUtf8(PeerIds.of(id)))
        .setStartupRole(role)
        .build();
  }

  private static List<RaftPeerProto> peers(Set<Long> ids, RaftPeerRole role) {
    return ids.stream().sorted(Long::compareUnsigned).map(id -> peer(id, role)).toList();
  }

  private static Set<Long> ids(List<RaftPeerProto> peers) {
    return peers.stream()
        .map(peer -> PeerIds.memberId(peer.getId().toStringUtf8()))
        .collect(Collectors.toSet());
  }
}
