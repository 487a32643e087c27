package io.tidemark.server.service.lease;

import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.server.transport.limits.InboundBytesLimiter;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * {@code etcdserverpb.Lease}. Any member serves all of it; what is left of a lease is told from the
 * clock that this member hears from the log.
 */
public final class LeaseService implements AutoCloseable {
  private static final long NO_LEASE = -1;

  private final Authorizer guard;
  private final LeaderLossMonitor leaderLoss;
  private final Replica replica;
  private final ReadHandler reads;
  private final WriteHandler writes;
  private final ReadExecutors lanes;
  private final ResponseHeaders headers;
  private final BackendQuota quota;
  private final LeaseGrantFactory grants;
  private final Set<KeepAliveCall> open = ConcurrentHashMap.newKeySet();

  /** The parts of a member that every service uses, in one. */
  public record Dependencies(
      Authorizer guard,
      LeaderLossMonitor leaderLoss,
      Replica replica,
      ReadHandler reads,
      WriteHandler writes,
      ReadExecutors lanes,
      ResponseHeaders headers) {}

  public LeaseService(Dependencies access, BackendQuota quota, LeaseGrantFactory grants) {
    this.quota = quota;
    this.guard = access.guard;
    this.leaderLoss = access.leaderLoss;
    this.replica = access.replica;
    this.reads = access.reads;
    this.writes = access.writes;
    this.lanes = access.lanes;
    this.headers = access.headers;
    this.grants = grants;
  }

  public void register(MethodRegistry methods) {
    methods
        .add(LeaseGrpc.getLeaseGrantMethod(), LeaseGrantRequest.parser(), this::grant)
        .add(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.parser(), this::revoke)
        .add(LeaseGrpc.getLeaseTimeToLiveMethod(), LeaseTimeToLiveRequest.parser(), this::left)
        .add(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.parser(), this::leases)
        .addStream(
            LeaseGrpc.getLeaseKeepAliveMethod(),
            (call, metadata) -> keepAlive(methods, call, metadata));
  }

  /** Sends the clients of open streams to another member. */
  @Override
  public void close() {
    Status stopped = RpcStatus.of(EtcdError.STOPPED);
    open.forEach(call -> call.terminate(stopped));
  }

  /** Its TTL is judged when it is applied, after the alarms, as etcd does. */
  private void grant(LeaseGrantRequest request, Responder reply) {
    if (!refused(reply) && quota.admits(BackendQuota.LEASE_COST, reply::fail)) {
      writes.propose(grants.command(request), reply);
    }
  }

  private void revoke(LeaseRevokeRequest request, Responder reply) {
    if (!refused(reply)) {
      writes.propose(new Command.LeaseRevoke(request), reply);
    }
  }

  private void left(LeaseTimeToLiveRequest request, Responder reply) {
    if (!refused(reply)) {
      reads.answer(
          true,
          request.getKeys() ? lanes.scans() : lanes.quick(),
          request.getKeys()
              ? permissions -> permissions.checkLeaseRead(request.getID())
              : RequiredPermission.KNOWN,
          reply,
          view -> left(view, request));
    }
  }

  private CompositeMessage left(ReadView view, LeaseTimeToLiveRequest request) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder()
            .setHeader(headers.message(view.revision()))
            .setID(request.getID());
    Lease lease = LeaseReader.find(view, request.getID());
    if (lease == null) {
      return bytes(response.setTTL(NO_LEASE).build());
    }
    response
        .setTTL(Math.max(0, lease.remainingMillis(replica.leaseClock()) / 1000))
        .setGrantedTTL(lease.ttlSeconds());
    if (request.getKeys()) {
      response.addAllKeys(LeaseReader.keys(view, request.getID()));
    }
    return bytes(response.build());
  }

  private void leases(LeaseLeasesRequest request, Responder reply) {
    if (!refused(reply)) {
      reads.answer(false, lanes.scans(), PermissionChecker::checkLeaseList, reply, this::leases);
    }
  }

  private CompositeMessage leases(ReadView view) {
    long clock = replica.leaseClock();
    List<RemainingTtl> waiting = new ArrayList<>();
    LeaseReader.forEach(
        view, (id, lease) -> waiting.add(new RemainingTtl(id, lease.remainingMillis(clock))));
    waiting.sort(
        Comparator.comparingLong(RemainingTtl::millis).thenComparingLong(RemainingTtl::id));
    LeaseLeasesResponse.Builder response =
        LeaseLeasesResponse.newBuilder().setHeader(headers.message(view.revision()));
    for (RemainingTtl lease : waiting) {
      response.addLeases(LeaseStatus.newBuilder().setID(lease.id));
    }
    return bytes(response.build());
  }

  private ServerCall.Listener<RawRequest> keepAlive(
      MethodRegistry methods, ServerCall<RawRequest, CompositeMessage> call, Metadata metadata) {
    EtcdError refusal = guard.gate().refusal(metadata);
    if (refusal != null) {
      call.close(RpcStatus.of(refusal), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    KeepAliveCall stream =
        new KeepAliveCall(
            call,
            methods,
            new AuthorizingLeaseRenewer(
                replica, guard, lanes, guard.credentials(metadata), call.getAttributes()),
            headers,
            CallAttributes.of(call.getAttributes()),
            this::forget);
    open.add(stream);
    InboundBytesLimiter.whenTooMany(
        () -> stream.terminate(RpcStatus.of(EtcdError.TOO_MANY_REQUESTS)));
    leaderLoss.add(stream, metadata);
    stream.start();
    return stream;
  }

  private void forget(KeepAliveCall stream) {
    open.remove(stream);
    leaderLoss.remove(stream);
  }

  private boolean refused(Responder reply) {
    EtcdError gated = guard.gate().refusal(reply.headers());
    if (gated != null) {
      reply.fail(gated);
    }
    return gated != null;
  }

  private static CompositeMessage bytes(MessageLite message) {
    return CompositeMessage.of(message.toByteString());
  }

  private record RemainingTtl(long id, long millis) {}
}
