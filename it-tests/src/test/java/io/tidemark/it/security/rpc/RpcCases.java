package io.tidemark.it.security.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import java.util.ArrayList;
import java.util.List;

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
    cases.addAll(ClusterRpcCases.policies());
    cases.addAll(AuthRpcCases.all());
    return cases;
  }
}
