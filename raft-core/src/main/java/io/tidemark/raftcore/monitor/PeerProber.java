package io.tidemark.raftcore.monitor;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.RecoveryAdvice;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.ratis.RatisNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the peer port of every other member, and logs and records which are reachable. Raft
 * traffic alone does not show this, because followers do not contact each other. At most one probe
 * per peer is in flight. Confined to the timer thread. Compare etcd's {@code addPeerToProber}.
 */
public final class PeerProber {
  private static final Logger LOG = LoggerFactory.getLogger(PeerProber.class);

  public static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * The timeout of a probe, and the interval between warnings about an unreachable peer. Equals
   * etcd's read timeout for peer connections.
   */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final RaftMemberConfig config;
  private final Supplier<List<Long>> members;
  private final PeerClient peerClient;
  private final PeerMetrics peerMetrics;
  private final Executor timer;
  private final Map<Long, Probe> probes = new HashMap<>();

  /**
   * Creates a prober.
   *
   * @param members supplies the IDs of the other members
   */
  public PeerProber(
      RaftMemberConfig config,
      Supplier<List<Long>> members,
      PeerClient peerClient,
      PeerMetrics peerMetrics,
      Executor timer) {
    this.config = config;
    this.members = members;
    this.peerClient = peerClient;
    this.peerMetrics = peerMetrics;
    this.timer = timer;
  }

  public void tick() {
    List<Long> ids = members.get();
    probes.forEach(
        (id, probe) -> {
          if (!ids.contains(id)) {
            probe.peer.setActive(false);
          }
        });
    probes.keySet().retainAll(ids);
    ids.forEach(id -> probes.computeIfAbsent(id, Probe::new).send());
  }

  private final class Probe {
    private final long id;
    private final String peerId;
    private final PeerMetrics.Peer peer;
    private boolean inFlight;
    private long warnAtNanos = System.nanoTime() + TIMEOUT_NANOS;

    Probe(long id) {
      this.id = id;
      this.peerId = RatisNode.peerId(id);
      this.peer = peerMetrics.peer(peerId);
    }

    void send() {
      if (!inFlight) {
        CompletableFuture<DescribeClusterResponse> response =
            peerClient.describe(peerId, DescribeClusterRequest.getDefaultInstance(), TIMEOUT_NANOS);
        inFlight = true;
        Futures.whenComplete(response, this::onResponse, timer);
      }
    }

    private void onResponse(
        @Nullable DescribeClusterResponse response, @Nullable Throwable failure) {
      inFlight = false;
      if (probes.get(id) != this) {
        return; // the peer was removed meanwhile
      }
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
      } else if (peer.setActive(true)) {
        LOG.atInfo().addKeyValue("peer-id", peerId).log("peer became active");
      }
    }

    private void onFailure(String error) {
      long now = System.nanoTime();
      if (peer.setActive(false)) {
        LOG.atWarn()
            .addKeyValue("peer-id", peerId)
            .addKeyValue("error", error)
            .log("peer became inactive (message send to peer failed)");
      } else if (now - warnAtNanos >= 0) {
        LOG.atWarn()
            .addKeyValue("remote-peer-id", peerId)
            .addKeyValue("error", error)
            .log("prober detected unhealthy status");
      } else {
        return;
      }
      warnAtNanos = now + TIMEOUT_NANOS;
    }
  }
}
