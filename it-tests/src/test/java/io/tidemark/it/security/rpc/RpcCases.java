package io.tidemark.it.security.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import java.util.ArrayList;
import java.util.List;

/** Every call that there is, who may make it, and how it ends for whoever may. */
final class RpcCases {
  static final String OK = "OK";

  /** A lease whose key is k, which the user with just enough may read and write. */
  static final long LEASE_ID = 7;

  private RpcCases() {}

  /** Who needs what, and how the call ends for whoever may make it. */
  enum RequiredAccess {
    NOTHING,
    VALID_TOKEN,
    ANY_USER,
    KEYS,
    /** As keys, but these services answer every refusal with the code UNKNOWN. */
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
   * All of them, as the leader answers.
   *
   * @param peerUrl one that is taken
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
