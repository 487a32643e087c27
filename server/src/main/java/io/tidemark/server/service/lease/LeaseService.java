package io.tidemark.server.service.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.member.lease.LeaseManager;
import io.tidemark.member.lease.LeaseResult;
import io.tidemark.member.lease.Lessor;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.RepeatableRead;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@code etcdserverpb.Lease}. Every member serves all lease RPCs, and asks the leader
 * for renewals and for the remaining TTL.
 */
public final class LeaseService implements AutoCloseable {
  private static final long TTL_NOT_FOUND = -1;

  /** The heap that listing a lease takes: its entry in the sorted list, and its serialized ID. */
  private static final int LISTED_LEASE_BYTES = 56;

  private final StreamTerminator streamTerminator;
  private final ServiceContext context;
  private final LeaseManager leases;
  private final LeaseGrantFactory grantFactory;
  private final Set<KeepAliveCall> openStreams = ConcurrentHashMap.newKeySet();

  public LeaseService(
      ServiceContext context,
      StreamTerminator streamTerminator,
      LeaseManager leases,
      LeaseGrantFactory grantFactory) {
    this.streamTerminator = streamTerminator;
    this.context = context;
    this.leases = leases;
    this.grantFactory = grantFactory;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(LeaseGrpc.getLeaseGrantMethod(), this::grant)
        .add(LeaseGrpc.getLeaseRevokeMethod(), this::revoke)
        .add(LeaseGrpc.getLeaseTimeToLiveMethod(), this::timeToLive)
        .add(LeaseGrpc.getLeaseLeasesMethod(), this::leases)
        .addClientStreaming(
            LeaseGrpc.getLeaseKeepAliveMethod(),
            (call, metadata) -> keepAlive(methodRegistry, call, metadata));
  }

  /**
   * Closes open keep-alive streams with "server stopped", so that their clients reconnect to
   * another member.
   */
  @Override
  public void close() {
    openStreams.forEach(KeepAliveCall::stop);
  }

  /**
   * Proposes a lease grant. The maximum TTL is not checked here: as in etcd, it is checked on
   * apply, so that an active alarm is reported first.
   */
  private void grant(LeaseGrantRequest request, Responder responder) {
    Command grant = grantFactory.create(request);
    long id = grant.toMessage().getLeaseGrant().getID();
    long startNanos = System.nanoTime();
    context
        .writeHandler()
        .proposeThen(grant, responder, response -> sendGrant(id, startNanos, response, responder));
  }

  /**
   * The TTL has run since the leader applied the grant. If this member may have done so much later,
   * it renews the lease first, so that the TTL counts from the response.
   */
  private void sendGrant(long id, long startNanos, ByteString response, Responder responder) {
    if (!isLate(startNanos)) {
      responder.sendAndClose(response);
      return;
    }
    responder.after(
        leases.keepAlives().request(id),
        result -> {
          if (result instanceof LeaseResult.Ttl ttl && ttl.millis() > 0) {
            responder.sendAndClose(response);
          } else {
            responder.fail(EtcdError.TIMEOUT);
          }
        });
  }

  /** Returns whether a TTL that began at this time would end too soon for a response sent now. */
  static boolean isLate(long startNanos) {
    return System.nanoTime() - startNanos > TimeUnit.MILLISECONDS.toNanos(Lessor.RESPONSE_MILLIS);
  }

  private void revoke(LeaseRevokeRequest request, Responder responder) {
    context.writeHandler().propose(Command.of(m -> m.setLeaseRevoke(request)), responder);
  }

  private void timeToLive(LeaseTimeToLiveRequest request, Responder responder) {
    responder.after(
        leases.timesToLive().request(request.getID()),
        result -> {
          if (result instanceof LeaseResult.Ttl ttl) {
            timeToLive(request, ttl.millis(), responder);
          } else {
            responder.fail(((LeaseResult.Failed) result).error());
          }
        });
  }

  private void timeToLive(LeaseTimeToLiveRequest request, long millis, Responder responder) {
    RepeatableRead reader = view -> timeToLive(view, request, millis);
    if (request.getKeys()) {
      context.scan(true, checker -> checker.checkLeaseRead(request.getID()), responder, reader);
    } else {
      context.shortRead(true, RequiredPermission.AUTHENTICATED, responder, reader);
    }
  }

  private ByteString timeToLive(ReadView view, LeaseTimeToLiveRequest request, long millis) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder()
            .setHeader(context.header(view.revision()))
            .setID(request.getID());
    Lease lease = LeaseReader.find(view, request.getID());
    if (lease == null || millis == 0) {
      return response.setTTL(TTL_NOT_FOUND).build().toByteString();
    }
    response.setTTL(millis / 1000).setGrantedTTL(lease.ttlSeconds());
    if (request.getKeys()) {
      response.addAllKeys(LeaseReader.keys(view, request.getID()));
    }
    return response.build().toByteString();
  }

  private void leases(LeaseLeasesRequest request, Responder responder) {
    context.scan(false, PermissionChecker::checkLeaseList, responder, this::listLeases);
  }

  /** Renewals change the order, so the response cannot be read again. */
  private ByteString listLeases(ReadView view) {
    List<RemainingTtl> remainingTtls = new ArrayList<>();
    LeaseReader.forEach(
        view,
        (id, lease) -> {
          view.reserveResponseBytes(LISTED_LEASE_BYTES);
          remainingTtls.add(new RemainingTtl(id, leases.lessor().deadline(id, lease)));
        });
    remainingTtls.sort(
        Comparator.comparingLong(RemainingTtl::millis).thenComparingLong(RemainingTtl::id));
    ByteString.Output encoded = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(encoded);
    try {
      for (RemainingTtl lease : remainingTtls) {
        out.writeMessage(
            LeaseLeasesResponse.LEASES_FIELD_NUMBER,
            LeaseStatus.newBuilder().setID(lease.id).build());
      }
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return context.responseHeaders().encodeField(view.revision()).concat(encoded.toByteString());
  }

  private ServerCall.Listener<RawRequest> keepAlive(
      MethodRegistry methodRegistry, ServerCall<RawRequest, ByteString> call, Metadata metadata) {
    KeepAliveCall stream =
        new KeepAliveCall(
            call,
            methodRegistry,
            new AuthorizingLeaseRenewer(
                context,
                leases.keepAlives(),
                context.authorizer().credentials(metadata),
                call.getAttributes()),
            this::unregister);
    openStreams.add(stream);

    streamTerminator.register(stream, metadata);
    stream.start(metadata);
    return stream;
  }

  private void unregister(KeepAliveCall stream) {
    openStreams.remove(stream);
    streamTerminator.unregister(stream);
  }

  private record RemainingTtl(long id, long millis) {}
}
