package io.tidemark.server.standby;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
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
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.clusterconfig.model.Password;
import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.server.client.EtcdChannel;
import io.tidemark.statemachine.standby.Standby;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The calls that a standby makes to one member of its source. Methods block, and repeat a call only
 * if it needs a new token.
 */
final class SourceConnection implements AutoCloseable {
  /** The first key, and as a range end, the end of all keys. */
  static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration SCAN_TIMEOUT = Duration.ofMinutes(1);
  private static final int CONCURRENT_LOOKUPS = 256;

  /** A token expires, a change of users ends a JWT, and authentication may be enabled later. */
  private static final List<EtcdError> NEED_A_LOGIN =
      List.of(EtcdError.INVALID_AUTH_TOKEN, EtcdError.AUTH_OLD_REVISION, EtcdError.USER_EMPTY);

  private final EtcdChannel connection;
  private final StandbyConfig config;
  private final LocalCluster local;

  /** Read once. A restore ends the follower's watch, which then takes a new connection. */
  private @Nullable String timeline;

  SourceConnection(EtcdChannel connection, StandbyConfig config, LocalCluster local) {
    this.connection = connection;
    this.config = config;
    this.local = local;
  }

  /** Returns the channel for a stream, which should follow a call that has renewed the token. */
  Channel channel() {
    return connection.channel();
  }

  /** Logs in, if the standby has a password. */
  void logIn() {
    Password password = config.password();
    if (password != null) {
      connection.authenticate(
          config.user(),
          password.value(),
          Deadline.after(CALL_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS));
    }
  }

  private <S extends AbstractStub<S>, T> T call(
      Function<Channel, S> newStub, Duration timeout, Function<S, T> rpc) {
    try {
      return rpc.apply(newStub.apply(channel()).withDeadlineAfter(timeout));
    } catch (StatusRuntimeException e) {
      if (NEED_A_LOGIN.stream().noneMatch(error -> is(e, error))) {
        throw e;
      }
      logIn();
      return rpc.apply(newStub.apply(channel()).withDeadlineAfter(timeout));
    }
  }

  static boolean is(StatusRuntimeException failure, EtcdError error) {
    return error.message().equals(failure.getStatus().getDescription());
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
    RangeRequest count = request.setKey(ZERO).setCountOnly(true).build();
    return call(KVGrpc::newBlockingStub, CALL_TIMEOUT, kv -> kv.range(count));
  }

  /** Like {@link #revision}, and also notices a restore that has bumped the revision. */
  StandbyCommand.Source identify() {
    StandbyCommand.Source known = local.standby().row().getSource();
    ResponseHeader before = header();
    if (timeline == null) {
      timeline = readTimeline();
    }
    StandbyCommand.Source current =
        StandbyCommand.Source.newBuilder()
            .setUrls(Source.urls(config))
            .setClusterId(before.getClusterId())
            .setTimeline(timeline)
            .setLogIndex(status().getRaftIndex())
            .setRevision(revision())
            .build();
    if (known.getClusterId() != 0) {
      requireSameLog(known, current, before.getRevision());
    }
    return current;
  }

  /**
   * Fails unless the source's log continues the one that it had.
   *
   * @param revision one that is at most that of the current log index
   */
  private static void requireSameLog(
      StandbyCommand.Source known, StandbyCommand.Source current, long revision) {
    long entries = current.getLogIndex() - known.getLogIndex();
    if (!current.getTimeline().equals(known.getTimeline())) {
      throw new StandbyException.HistoryReplaced("it has begun another timeline");
    }
    if (entries < 0) {
      throw new StandbyException.HistoryReplaced(
          "its Raft index has gone back from %d to %d"
              .formatted(known.getLogIndex(), current.getLogIndex()));
    }
    // In etcd, each revision takes an entry of the log.
    if (current.getTimeline().isEmpty() && revision - known.getRevision() > entries) {
      throw new StandbyException.HistoryReplaced(
          "its revision has jumped from %d to %d".formatted(known.getRevision(), revision));
    }
  }

  /** Returns the ID that a restore of Tidemark changes, or an empty string for etcd. */
  private String readTimeline() {
    try {
      return call(
              ConsoleGrpc::newBlockingStub,
              CALL_TIMEOUT,
              stub -> stub.members(MembersRequest.getDefaultInstance()))
          .getTimeline();
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        return "";
      }
      throw e;
    }
  }

  StatusResponse status() {
    return call(
        MaintenanceGrpc::newBlockingStub,
        CALL_TIMEOUT,
        stub -> stub.status(StatusRequest.getDefaultInstance()));
  }

  /** Runs a read that may pass many keys. */
  RangeResponse scan(RangeRequest.Builder request) {
    return call(KVGrpc::newBlockingStub, SCAN_TIMEOUT, kv -> kv.range(request.build()));
  }

  /** Returns whether the member has compacted a revision that it has reached. */
  boolean isCompacted(long revision) {
    try {
      var unused = probe(RangeRequest.newBuilder().setRevision(revision).setSerializable(true));
      return false;
    } catch (StatusRuntimeException e) {
      if (is(e, EtcdError.COMPACTED)) {
        return true;
      }
      throw e;
    }
  }

  /** Returns the IDs of the leases that the member has applied. */
  List<Long> leaseIds() {
    return call(
            LeaseGrpc::newBlockingStub,
            SCAN_TIMEOUT,
            stub -> stub.leaseLeases(LeaseLeasesRequest.getDefaultInstance()))
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }

  /** Returns leases with their granted TTLs, which are 0 for those that have ended. */
  List<LeaseGrantRequest> leases(Collection<Long> ids) {
    List<LeaseGrantRequest> leases = new ArrayList<>();
    for (List<Long> group : Iterables.partition(ids, CONCURRENT_LOOKUPS)) {
      leases.addAll(call(LeaseGrpc::newFutureStub, CALL_TIMEOUT, stub -> lookUp(stub, group)));
    }
    return leases;
  }

  private static List<LeaseGrantRequest> lookUp(LeaseGrpc.LeaseFutureStub stub, List<Long> ids) {
    List<Future<LeaseTimeToLiveResponse>> responses = new ArrayList<>();
    for (long id : ids) {
      responses.add(stub.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()));
    }
    return responses.stream()
        .map(LocalCluster::await)
        .map(lease ->
            LeaseGrantRequest.newBuilder()
                .setID(lease.getID())
                .setTTL(lease.getGrantedTTL())
                .build())
        .toList();
  }

  AuthStatusResponse authStatus() {
    return call(
        AuthGrpc::newBlockingStub,
        CALL_TIMEOUT,
        stub -> stub.authStatus(AuthStatusRequest.getDefaultInstance()));
  }

  List<AlarmMember> alarm(AlarmRequest.Builder request) {
    return call(MaintenanceGrpc::newBlockingStub, CALL_TIMEOUT, stub -> stub.alarm(request.build()))
        .getAlarmsList();
  }

  @Override
  public void close() {
    connection.close();
  }
}
