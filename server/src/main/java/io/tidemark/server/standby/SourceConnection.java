package io.tidemark.server.standby;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.server.client.EtcdChannel;
import io.tidemark.statemachine.standby.Standby;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The calls that a standby makes to one member of its source. Methods block, and do not retry. */
final class SourceConnection implements AutoCloseable {
  /** The first key, and as a range end, the end of all keys. */
  static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration SCAN_TIMEOUT = Duration.ofMinutes(1);
  private static final int CONCURRENT_LOOKUPS = 256;

  private final EtcdChannel connection;
  private final String urls;
  private final LocalCluster local;

  SourceConnection(EtcdChannel connection, String urls, LocalCluster local) {
    this.connection = connection;
    this.urls = urls;
    this.local = local;
  }

  static Deadline deadline() {
    return Deadline.after(CALL_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
  }

  Channel channel() {
    return connection.channel();
  }

  /**
   * Returns the source's revision, by a linearizable read.
   *
   * @throws StandbyException.HistoryReplaced if it is another cluster's, or below the standby's
   */
  long revision() {
    return header().getRevision();
  }

  private ResponseHeader header() {
    long copied = local.store().revision();
    Standby standby = local.standby();
    ResponseHeader header = probe(RangeRequest.newBuilder()).getHeader();
    long clusterId = standby.row().getSource().getClusterId();
    if (clusterId != 0 && header.getClusterId() != clusterId) {
      throw new StandbyException.HistoryReplaced(
          "its cluster ID is %x instead of %x".formatted(header.getClusterId(), clusterId));
    }
    if (header.getRevision() < copied && standby.isActive()) {
      throw new StandbyException.HistoryReplaced(
          "its revision has gone back from %d to %d".formatted(copied, header.getRevision()));
    }
    return header;
  }

  private RangeResponse probe(RangeRequest.Builder request) {
    return KVGrpc.newBlockingStub(channel())
        .withDeadline(deadline())
        .range(request.setKey(ZERO).setCountOnly(true).build());
  }

  /**
   * Like {@link #revision}, and also notices a restore that has kept the cluster ID and bumped the
   * revision: it starts a new log.
   */
  StandbyCommand.Source identify() {
    long reached = local.standby().row().getSource().getLogIndex();
    long clusterId = header().getClusterId();
    StatusResponse status =
        MaintenanceGrpc.newBlockingStub(channel())
            .withDeadline(deadline())
            .status(StatusRequest.getDefaultInstance());
    if (status.getRaftIndex() < reached) {
      throw new StandbyException.HistoryReplaced(
          "its Raft index has gone back from %d to %d".formatted(reached, status.getRaftIndex()));
    }
    return StandbyCommand.Source.newBuilder()
        .setUrls(urls)
        .setClusterId(clusterId)
        .setLogIndex(status.getRaftIndex())
        .build();
  }

  /** Runs a read that may pass many keys. */
  RangeResponse scan(RangeRequest.Builder request) {
    return KVGrpc.newBlockingStub(channel()).withDeadlineAfter(SCAN_TIMEOUT).range(request.build());
  }

  static boolean isCompacted(StatusRuntimeException failure) {
    return EtcdError.COMPACTED.message().equals(failure.getStatus().getDescription());
  }

  /** Returns whether the member has compacted a revision that it has reached. */
  boolean isCompacted(long revision) {
    try {
      var unused = probe(RangeRequest.newBuilder().setRevision(revision).setSerializable(true));
      return false;
    } catch (StatusRuntimeException e) {
      if (isCompacted(e)) {
        return true;
      }
      throw e;
    }
  }

  /** Returns the IDs of the leases that the member has applied. */
  Set<Long> leaseIds() {
    return LeaseGrpc.newBlockingStub(channel())
        .withDeadlineAfter(SCAN_TIMEOUT)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toSet());
  }

  /** Returns leases with their granted TTLs, which are 0 for those that have ended. */
  List<LeaseGrantRequest> leases(Collection<Long> ids) {
    List<LeaseGrantRequest> leases = new ArrayList<>();
    for (List<Long> group : Iterables.partition(ids, CONCURRENT_LOOKUPS)) {
      LeaseGrpc.LeaseFutureStub stub = LeaseGrpc.newFutureStub(channel()).withDeadline(deadline());
      List<Future<LeaseTimeToLiveResponse>> responses = new ArrayList<>();
      for (long id : group) {
        responses.add(stub.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()));
      }
      for (int i = 0; i < group.size(); i++) {
        long ttl = LocalCluster.await(responses.get(i)).getGrantedTTL();
        leases.add(LeaseGrantRequest.newBuilder().setID(group.get(i)).setTTL(ttl).build());
      }
    }
    return leases;
  }

  AuthStatusResponse authStatus() {
    return AuthGrpc.newBlockingStub(channel())
        .withDeadline(deadline())
        .authStatus(AuthStatusRequest.getDefaultInstance());
  }

  List<AlarmMember> alarm(AlarmRequest.Builder request) {
    return MaintenanceGrpc.newBlockingStub(channel())
        .withDeadline(deadline())
        .alarm(request.build())
        .getAlarmsList();
  }

  @Override
  public void close() {
    connection.close();
  }
}
