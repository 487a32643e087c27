package io.tidemark.it.security.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lists a request for each RPC, the access that it requires, and its outcome for an authorized
 * user.
 */
final class RpcCases {
  static final String OK = "OK";

  /**
   * A lease attached to the key {@code kleased}, which the user {@code permitted} may read and
   * write.
   */
  static final long LEASE_ID = 7;

  /** Streams that never complete; the first response determines the outcome. */
  private static final Set<MethodDescriptor<?, ?>> ENDLESS_STREAMS =
      Set.of(ElectionGrpc.getObserveMethod(), HealthGrpc.getWatchMethod());

  private RpcCases() {}

  /** The access that an RPC requires when authentication is enabled. */
  enum RequiredAccess {
    NOTHING,
    VALID_TOKEN,
    ANY_USER,
    KEYS,
    /** Like {@link #KEYS}, but the Lock and Election services report every error as UNKNOWN. */
    LOCK_OR_ELECTION_KEYS,
    SELF,
    ROOT
  }

  record RpcCase(
      String name,
      MethodDescriptor<? extends MessageLite, ?> method,
      MessageLite request,
      RequiredAccess requiredAccess,
      String authorizedOutcome) {}

  /** Returns the methods of all services of the client port. */
  static List<MethodDescriptor<?, ?>> methods() {
    return Stream.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            HealthGrpc.getServiceDescriptor(),
            ConsoleGrpc.getServiceDescriptor())
        .map(ServiceDescriptor::getMethods)
        .flatMap(Collection::stream)
        .toList();
  }

  /** Makes a call, and returns its outcome. */
  @SuppressWarnings("unchecked")
  static String invoke(Channel channel, RpcCase rpcCase) {
    MethodDescriptor<MessageLite, Object> method =
        (MethodDescriptor<MessageLite, Object>) (MethodDescriptor<?, ?>) rpcCase.method();
    try {
      if (ENDLESS_STREAMS.contains(rpcCase.method())) {
        var first = SingleRequestCall.firstResponse(channel, method, rpcCase.request());
      } else {
        var responses = SingleRequestCall.allResponses(channel, method, rpcCase.request());
      }
      return OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() + " " + e.getStatus().getDescription();
    }
  }

  static String statusText(EtcdError error) {
    return Status.fromCodeValue(error.code()).getCode() + " " + error.message();
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /**
   * Returns all cases, with the outcomes that are expected on the leader.
   *
   * @param peerUrl a peer URL that is already in use, so that MemberAdd fails
   */
  static List<RpcCase> all(String peerUrl) {
    List<RpcCase> cases = new ArrayList<>();
    cases.addAll(KvRpcCases.all());
    cases.addAll(ClusterRpcCases.all(peerUrl));
    cases.addAll(ClusterRpcCases.console());
    cases.addAll(AuthRpcCases.all());
    return cases;
  }
}
