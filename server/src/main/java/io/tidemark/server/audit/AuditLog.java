package io.tidemark.server.audit;

import com.codahale.metrics.Counter;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Grpc;
import io.grpc.Status;
import io.netty.util.NetUtil;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.clusterconfig.AuditLogConfig;
import io.tidemark.common.io.JsonText;
import io.tidemark.server.logging.BoundedLogWriter;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallAuditor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides which requests the audit log records, with what user and result. Thread-safe. */
public final class AuditLog implements CallAuditor {
  /** The methods that change nothing. Any other method, including a future one, is recorded. */
  private static final Set<String> READS =
      Set.of(
          "etcdserverpb.KV/Range",
          "etcdserverpb.KV/RangeStream",
          "etcdserverpb.Watch/Watch",
          "etcdserverpb.Lease/LeaseKeepAlive",
          "etcdserverpb.Lease/LeaseTimeToLive",
          "etcdserverpb.Lease/LeaseLeases",
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.Maintenance/Status",
          "etcdserverpb.Maintenance/Hash",
          "etcdserverpb.Maintenance/HashKV",
          "etcdserverpb.Auth/AuthStatus",
          "etcdserverpb.Auth/UserGet",
          "etcdserverpb.Auth/UserList",
          "etcdserverpb.Auth/RoleGet",
          "etcdserverpb.Auth/RoleList",
          "v3electionpb.Election/Leader",
          "v3electionpb.Election/Observe",
          "tidemarkpb.Console/Members",
          "tidemarkpb.Console/Children",
          "tidemarkpb.Console/History",
          "tidemarkpb.Console/Usage",
          "tidemarkpb.Console/RevisionTime",
          "grpc.health.v1.Health/Check",
          "grpc.health.v1.Health/Watch");

  private static final List<EtcdError> ERRORS = List.of(EtcdError.values());

  private static final int MAX_QUEUED_BYTES = 4 << 20;

  private final BoundedLogWriter writer;
  private final boolean includeReads;
  private final Authorizer authorizer;

  public AuditLog(BoundedLogWriter writer, AuditLogConfig.Level level, Authorizer authorizer) {
    this.writer = writer;
    this.includeReads = level == AuditLogConfig.Level.ALL;
    this.authorizer = authorizer;
  }

  /**
   * Opens the configured output and starts its writer.
   *
   * @param dropped counts the dropped lines
   */
  public static BoundedLogWriter openWriter(AuditLogConfig config, Counter dropped, String member)
      throws IOException {
    return startWriter(AuditLogFile.open(config, member), MAX_QUEUED_BYTES, dropped, member);
  }

  static BoundedLogWriter startWriter(
      BoundedLogWriter.Output output, int maxQueuedBytes, Counter dropped, String member) {
    return new BoundedLogWriter(
        "audit log",
        "tidemark-" + member + "-audit",
        output,
        maxQueuedBytes,
        dropped::inc,
        drops -> AuditLine.of(json -> json.name("dropped").value(drops)));
  }

  @Override
  public void onOutcome(Call call, Status status, @Nullable ByteString response) {
    boolean read = isRead(call);
    if (read && !includeReads && status.isOk()) {
      return;
    }
    String user = user(call, status);
    EtcdError error = etcdError(status);
    boolean denied = isDenied(status, error, user);
    if (read && !includeReads && !denied) {
      return;
    }
    String result =
        status.isOk() ? "ok" : denied ? "denied" : isUnknown(status, error) ? "unknown" : "failed";
    SocketAddress remote = call.attributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    InetSocketAddress inet = remote instanceof InetSocketAddress address ? address : null;
    // A client without a user is its host, so that more connections give it no larger share.
    String host = inet == null ? "" : inet.getHostString();
    List<JsonText.Content> parts =
        call.request() instanceof TxnRequest txn
            ? TxnKeys.parts(txn, read ? null : response, result.equals("unknown"))
            : List.of(json -> AuditLine.writeRequest(json, withoutUnknownLogin(call.request())));
    for (JsonText.Content part : parts) {
      byte[] line =
          AuditLine.of(json -> {
            AuditLine.writeText(json, "user", user);
            AuditLine.writeText(
                json, "certificate", CallAttributes.commonName(call.attributes()).orElse(""));
            json.name("address").value(inet == null ? "unix" : NetUtil.toSocketAddressString(inet));
            json.name("operation")
                .value(call.method().substring(call.method().lastIndexOf('.') + 1));
            part.writeTo(json);
            json.name("result").value(result);
            if (!status.isOk()) {
              // Other descriptions may quote the request.
              json.name("error").value(error == null ? status.getCode().name() : error.message());
            } else if (!read && response != null) {
              AuditLine.writeResponse(json, call.request(), response);
            }
          });
      writer.addWithinShare(user.isEmpty() ? host : "user:" + user, line);
    }
  }

  private static boolean isRead(Call call) {
    if (call.request() instanceof TxnRequest txn) {
      return isReadOnly(txn);
    } else if (call.request() instanceof AlarmRequest alarm) {
      return alarm.getAction() == AlarmRequest.AlarmAction.GET;
    }
    return READS.contains(call.method());
  }

  private static boolean isReadOnly(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
        .allMatch(op -> op.hasRequestTxn() ? isReadOnly(op.getRequestTxn()) : op.hasRequestRange());
  }

  private String user(Call call, Status status) {
    if (call.request() instanceof AuthenticateRequest login) {
      return status.isOk() ? login.getName() : "";
    }
    String user = call.user();
    return user == null
        ? authorizer
            .authorize(call.headers(), call.attributes(), RequiredPermission.NONE)
            .authInfo()
            .user()
        : user;
  }

  /** Removes the name of a login unless that user exists: it may be a mistyped password. */
  private Message withoutUnknownLogin(Message request) {
    return request instanceof AuthenticateRequest login
            && authorizer.authState().user(login.getName()) == null
        ? AuthenticateRequest.getDefaultInstance()
        : request;
  }

  /** Matches by message, because the lock and election services send every error as UNKNOWN. */
  private static @Nullable EtcdError etcdError(Status status) {
    String description = status.getDescription();
    return description == null
        ? null
        : ERRORS.stream()
            .filter(error -> description.endsWith(error.message()))
            .findFirst()
            .orElse(null);
  }

  private boolean isDenied(Status status, @Nullable EtcdError error, String user) {
    if (error == null) {
      return hasPrefix(status, "auth: authentication failed");
    }
    return switch (error) {
      case PERMISSION_DENIED, INVALID_AUTH_TOKEN, AUTH_FAILED, AUTH_OLD_REVISION -> true;
      // This may also concern the user that a request names.
      case USER_EMPTY -> user.isEmpty() && authorizer.authState().isEnabled();
      default -> false;
    };
  }

  /** Returns whether the request may have taken effect, or may still do so. */
  private static boolean isUnknown(Status status, @Nullable EtcdError error) {
    return status.getCode() == Status.Code.CANCELLED
        || error == EtcdError.CANCELED
        || error == EtcdError.DEADLINE_EXCEEDED
        || error == EtcdError.STOPPED
        || error == EtcdError.LEADER_CHANGED
        || hasPrefix(status, EtcdError.TIMEOUT.message())
        || hasPrefix(status, "etcdserver: internal error");
  }

  private static boolean hasPrefix(Status status, String prefix) {
    return String.valueOf(status.getDescription()).startsWith(prefix);
  }
}
