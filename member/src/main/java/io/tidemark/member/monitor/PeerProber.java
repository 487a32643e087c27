package io.tidemark.member.monitor;

import io.tidemark.api.peerpb.ArchiveMark;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.bootstrap.TimelineMonitor;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.RecoveryAdvice;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.transport.TimelineHeader;
import java.io.IOException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the peer port of every other member, and logs and records which are reachable. Raft
 * traffic alone does not show this, because followers do not contact each other. At most one probe
 * per peer is in flight. The {@link TimelineMonitor} receives the responses, and may block for an
 * fsync. They also tell a member of its own removal. Confined to the prober thread, except where
 * noted. Compare etcd's {@code addPeerToProber}.
 */
public final class PeerProber {
  private static final Logger LOG = LoggerFactory.getLogger(PeerProber.class);

  /**
   * The timeout of a probe, and the interval between warnings about an unreachable peer. Equals
   * etcd's read timeout for peer connections.
   */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final RaftMemberConfig config;
  private final MembershipManager membership;
  private final ReplicatedLog log;
  private final TimelineMonitor timelineMonitor;
  private final MemberRpc rpc;
  private final PeerMetrics peerMetrics;
  private final Executor executor;
  private final Map<Long, Probe> probes = new ConcurrentHashMap<>();
  private final long startNanos = System.nanoTime();
  private volatile ClusterMemory memory;
  private boolean awaitsSilentPeers = true;
  private @Nullable Runnable onNotFenced;

  public PeerProber(
      RaftMemberConfig config,
      MembershipManager membership,
      ReplicatedLog log,
      TimelineMonitor timelineMonitor,
      MemberRpc rpc,
      PeerMetrics peerMetrics,
      Executor executor) {
    this.config = config;
    this.memory = ClusterMemory.local(config.memory().heap());
    this.membership = membership;
    this.log = log;
    this.timelineMonitor = timelineMonitor;
    this.rpc = rpc;
    this.peerMetrics = peerMetrics;
    this.executor = executor;
  }

  public void tick() {
    membership.checkUnappliedChanges();
    List<PeerInfo> all = membership.peers();
    List<PeerInfo> peers = all.stream().filter(peer -> peer.id() != config.memberId()).toList();
    List<Long> ids = peers.stream().map(PeerInfo::id).toList();
    probes.forEach((id, probe) -> {
      if (!ids.contains(id)) {
        probe.peer.setActive(false);
      }
    });
    probes.keySet().retainAll(ids);
    updateMemory();
    peers.forEach(peer -> probes.computeIfAbsent(peer.id(), Probe::new).send(request(peer, all)));
    peers.stream().filter(peer -> membership.hasPreviousUrls(peer.id())).forEach(this::tryNewUrls);
  }

  private void tryNewUrls(PeerInfo peer) {
    for (URI url : peer.peerUrls()) {
      Futures.whenComplete(
          DiscoveryRpc.identify(log.openChannel(url), TIMEOUT_NANOS),
          (response, failure) -> {
            if (response != null
                && response.getMemberId() == peer.id()
                && response.getDirectory().getTimeline().equals(timeline())) {
              onNewUrlResponded(peer);
            } else {
              onNewUrlFailed(peer, url, failure);
            }
          },
          executor);
    }
  }

  private void onNewUrlResponded(PeerInfo peer) {
    try {
      membership.onNewUrlResponded(peer);
    } catch (IOException e) {
      LOG.atWarn().setCause(e).log("failed to record the new URL of a peer; will retry");
    }
  }

  /** The probes still succeed at the previous URLs, so nothing else would name the cause. */
  private void onNewUrlFailed(PeerInfo peer, URI url, @Nullable Throwable failure) {
    Probe probe = probes.get(peer.id());
    long now = System.nanoTime();
    if (probe == null || now - probe.newUrlWarnAtNanos < 0) {
      return;
    }
    probe.newUrlWarnAtNanos = now + TIMEOUT_NANOS;
    LOG.atWarn()
        .addKeyValue("remote-peer-id", probe.peerId)
        .addKeyValue("remote-peer-name", log.addressBook().name(probe.peerId))
        .addKeyValue("remote-peer-url", url)
        .addKeyValue(
            "error",
            failure == null
                ? "the URL leads to another member or cluster"
                : RecoveryAdvice.rootCauseMessage(failure))
        .log("cannot reach a peer at its new URL; dialing its previous URLs meanwhile");
  }

  private DescribeClusterRequest request(PeerInfo recipient, List<PeerInfo> all) {
    DescribeClusterRequest.Builder request = timelineMonitor.newProbe();
    if (timeline().isEmpty()) {
      return request.build();
    }
    DescribeClusterRequest.Caller.Builder caller =
        DescribeClusterRequest.Caller.newBuilder()
            .setClusterId(config.clusterId())
            .setMemberId(config.memberId())
            .setTimeline(timeline())
            .setFirstAncestor(timelineMonitor.directory().firstAncestor())
            .setHasLeader(log.leadership().leader() != null)
            .addAllRecipientUrls(recipient.urlStrings());
    all.stream()
        .filter(member -> member.id() == config.memberId())
        .forEach(self -> caller.addAllPeerUrls(self.urlStrings()));
    return request.setCaller(caller).build();
  }

  /** Returns the memory that the members last reported, even those that are down. Thread-safe. */
  public ClusterMemory memory() {
    return memory;
  }

  private void updateMemory() {
    ClusterMemory all = ClusterMemory.local(config.memory().heap());
    for (Probe probe : probes.values()) {
      all = all.withPeer(probe.heapBytes, probe.longKeyBytes);
    }
    memory = all;
  }

  private String timeline() {
    return timelineMonitor.timeline();
  }

  /** Records a probe of this member by another one. Thread-safe; may block for an fsync. */
  public void onCall(DescribeClusterRequest request) {
    DescribeClusterRequest.Caller caller = request.getCaller();
    Probe probe = probes.get(caller.getMemberId());
    if (probe != null && caller.getTimeline().equals(timeline())) {
      probe.lastContactNanos = System.nanoTime();
    }
    timelineMonitor.onCall(request);
  }

  /**
   * Returns whether a probe to or from a member has succeeded within the {@link
   * RaftMemberConfig#silenceTimeout}. Thread-safe.
   */
  public boolean isActive(long id) {
    Probe probe = probes.get(id);
    return probe != null && isRecent(probe.lastContactNanos);
  }

  /**
   * Returns for how long a member had been serving clients at the last probe, or 0 if it was not or
   * the probe failed. Thread-safe.
   */
  public long servingMillis(long id) {
    return response(id).getServingMillis();
  }

  /** Returns a member's response to the last probe, which is empty if that failed. Thread-safe. */
  public DescribeClusterResponse response(long id) {
    Probe probe = probes.get(id);
    DescribeClusterResponse response = probe == null ? null : probe.lastResponse;
    return response == null || response.getMemberId() != id
        ? DescribeClusterResponse.getDefaultInstance()
        : response;
  }

  /** Returns whether a peer reported such an archive mark at its last probe. Thread-safe. */
  boolean hasSeen(Predicate<ArchiveMark> mark) {
    return probes.values().stream()
        .map(probe -> probe.lastResponse)
        .anyMatch(response -> response != null && mark.test(response.getArchive()));
  }

  /** Returns whether this member has run for too short a time to rule out contact. Thread-safe. */
  public boolean hasJustStarted() {
    return isRecent(startNanos);
  }

  private boolean isRecent(long nanos) {
    return System.nanoTime() - nanos < config.silenceTimeout().toNanos();
  }

  /**
   * Runs an action once each current peer has been probed, unless one has fenced this member.
   * Called once, when the member has caught up with a leader.
   */
  public void whenNotFenced(Runnable action) {
    onNotFenced = action;
    tick();
    reportResponses();
  }

  /** Ends the time in which the check for a fence waits for the first probe of every peer. */
  public void stopAwaitingSilentPeers() {
    awaitsSilentPeers = false;
    reportResponses();
  }

  private void reportResponses() {
    boolean complete = true;
    Map<PeerInfo, DescribeClusterResponse> responses = new LinkedHashMap<>();
    for (PeerInfo member : membership.peers()) {
      Probe probe = probes.get(member.id());
      if (probe != null && probe.lastResponse != null) {
        responses.put(member, probe.lastResponse);
      } else if (member.id() != config.memberId() && (probe == null || !probe.completed)) {
        complete = false;
      }
    }
    boolean upToDate = onNotFenced != null || log.leadership().readyLeaderTerm() >= 0;
    if ((!complete && awaitsSilentPeers) || !timelineMonitor.check(responses, complete, upToDate)) {
      return;
    }
    if (onNotFenced != null) {
      onNotFenced.run();
      onNotFenced = null;
    }
  }

  private final class Probe {
    private final long id;
    private final String peerId;
    private final PeerMetrics.Peer peer;
    private volatile long lastContactNanos = startNanos - config.silenceTimeout().toNanos();
    private volatile @Nullable DescribeClusterResponse lastResponse;
    private long heapBytes;
    private long longKeyBytes;
    private boolean completed;
    private boolean inFlight;
    private long warnAtNanos = System.nanoTime() + TIMEOUT_NANOS;
    private long newUrlWarnAtNanos = System.nanoTime();

    Probe(long id) {
      this.id = id;
      this.peerId = PeerIds.of(id);
      this.peer = peerMetrics.peer(peerId);
    }

    void send(DescribeClusterRequest request) {
      if (!inFlight) {
        CompletableFuture<DescribeClusterResponse> response =
            rpc.describe(peerId, request, TIMEOUT_NANOS);
        inFlight = true;
        Futures.whenComplete(response, this::onResponse, executor);
      }
    }

    private void onResponse(
        @Nullable DescribeClusterResponse response, @Nullable Throwable failure) {
      inFlight = false;
      if (probes.get(id) != this) {
        return; // the peer was removed meanwhile
      }
      completed = true;
      lastResponse = response;
      reportResponses();
      if (response == null) {
        onFailure(RecoveryAdvice.rootCauseMessage(Objects.requireNonNull(failure)));
      } else if (response.getClusterId() != config.clusterId()) {
        onFailure(
            "cluster ID mismatch: the peer URL leads to cluster "
                + Long.toHexString(response.getClusterId()));
      } else if (response.getMemberId() != id) {
        onFailure(
            "member ID mismatch: the peer URL leads to member "
                + Long.toHexString(response.getMemberId()));
      } else if (timeline().isEmpty()
          || !response.getDirectory().getTimeline().equals(timeline())) {
        onFailure(TimelineHeader.mismatch(response.getDirectory().getTimeline(), timeline()));
      } else {
        lastContactNanos = System.nanoTime();
        heapBytes = response.getHeapBytes();
        longKeyBytes = response.getLongKeyBytes();
        updateMemory();
        if (response.getRemoved()) {
          membership.onRemoved();
        }
        if (peer.setActive(true)) {
          LOG.atInfo()
              .addKeyValue("peer-id", peerId)
              .addKeyValue("peer-name", log.addressBook().name(peerId))
              .log("peer became active");
        }
      }
    }

    private void onFailure(String error) {
      long now = System.nanoTime();
      if (peer.setActive(false)) {
        LOG.atWarn()
            .addKeyValue("peer-id", peerId)
            .addKeyValue("peer-name", log.addressBook().name(peerId))
            .addKeyValue("error", error)
            .log("peer became inactive (message send to peer failed)");
      } else if (now - warnAtNanos >= 0) {
        LOG.atWarn()
            .addKeyValue("remote-peer-id", peerId)
            .addKeyValue("remote-peer-name", log.addressBook().name(peerId))
            .addKeyValue("error", error)
            .log("prober detected unhealthy status");
      } else {
        return;
      }
      warnAtNanos = now + TIMEOUT_NANOS;
    }
  }
}
