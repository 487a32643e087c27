package io.tidemark.clusterconfig.model;

import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Cluster bootstrap and membership settings.
 *
 * @param initialCluster peer URLs by member name, in the configured order
 * @param state whether this member bootstraps a new cluster or joins an existing one
 * @param stateGiven whether {@code state} was set explicitly
 * @param token the cluster token; part of every member ID, so clusters with the same URLs get
 *     different IDs
 * @param strictReconfigCheck whether to reject membership changes that would cause quorum loss
 * @param autoPromoteLearners whether to promote learners once they have caught up
 * @param autopilot whether members with an empty data directory join the cluster by themselves
 * @param readReplica whether this member joins as a read replica; requires {@code autopilot}
 * @param instanceId identifies the pod that runs this member; empty for none
 * @param forceNewCluster whether to restart as a single-member cluster, keeping the data
 * @param bumpRevision how far {@code forceNewCluster} raises the revision
 * @param srvDomain the DNS domain whose SRV records list the initial cluster; empty for none
 * @param srvName the suffix of the service name in those records; empty for none
 */
public record BootstrapConfig(
    Map<String, List<URI>> initialCluster,
    ClusterState state,
    boolean stateGiven,
    String token,
    boolean strictReconfigCheck,
    boolean autoPromoteLearners,
    boolean autopilot,
    boolean readReplica,
    String instanceId,
    boolean forceNewCluster,
    RevisionBump bumpRevision,
    String srvDomain,
    String srvName) {
  public BootstrapConfig {
    Map<String, List<URI>> copy = new LinkedHashMap<>();
    initialCluster.forEach((name, urls) -> copy.put(name, Urls.sorted(urls)));
    initialCluster = Collections.unmodifiableMap(copy);
  }

  /** The values of {@code --initial-cluster-state}. */
  public enum ClusterState {
    NEW,
    EXISTING
  }

  /** Formats the initial cluster in the syntax of {@code --initial-cluster}. */
  public String initialClusterFlag() {
    return initialCluster.entrySet().stream()
        .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
        .collect(Collectors.joining(","));
  }
}
