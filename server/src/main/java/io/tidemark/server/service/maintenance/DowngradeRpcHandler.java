package io.tidemark.server.service.maintenance;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.DowngradeRequest;
import io.tidemark.api.etcdserverpb.DowngradeResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Handles {@code Maintenance.Downgrade}. The target is a Tidemark release. It is valid if that
 * release supports the cluster's feature level, so that any member can be restarted with it.
 * Enabling the downgrade holds the level until the downgrade is cancelled. Unlike etcd's cluster
 * version, the level is never lowered. Thread-safe.
 */
public final class DowngradeRpcHandler {
  private static final Pattern VERSION =
      Pattern.compile("(\\d{1,9})\\.(\\d{1,9})(?:\\.\\d{1,9}(?:-[\\w.-]+)?)?");
  private static final Status UNKNOWN_METHOD =
      Status.UNKNOWN.withDescription("etcdserver: unknown method");

  private final ServiceContext context;
  private final MinorVersion etcdVersion;

  private record MinorVersion(int major, int minor) {
    static Optional<MinorVersion> parse(String version) {
      Matcher parts = VERSION.matcher(version);
      return parts.matches()
          ? Optional.of(
              new MinorVersion(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2))))
          : Optional.empty();
    }

    static MinorVersion of(String validVersion) {
      return parse(validVersion).orElseThrow();
    }

    boolean isBefore(MinorVersion other) {
      return major != other.major ? major < other.major : minor < other.minor;
    }

    @Override
    public String toString() {
      return major + "." + minor;
    }
  }

  /**
   * Creates the handler.
   *
   * @param etcdVersion the etcd cluster version that this member reports, in the form {@code x.y.z}
   */
  public DowngradeRpcHandler(ServiceContext context, String etcdVersion) {
    this.context = context;
    this.etcdVersion = MinorVersion.of(etcdVersion);
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry.add(MaintenanceGrpc.getDowngradeMethod(), context.asRoot(this::downgrade));
  }

  private void downgrade(DowngradeRequest request, Responder responder) {
    switch (request.getAction()) {
      case VALIDATE, ENABLE ->
          context
              .authorizer()
              .afterReadBarrier(responder, () -> validateOrEnable(request, responder));
      case CANCEL ->
          propose(context.store().clusterVersion(), DowngradeInfo.getDefaultInstance(), responder);
      case UNRECOGNIZED -> responder.fail(UNKNOWN_METHOD);
    }
  }

  private void validateOrEnable(DowngradeRequest request, Responder responder) {
    ClusterVersion current = context.store().clusterVersion();
    FeatureLevel level = current.level();
    MinorVersion target = MinorVersion.parse(request.getVersion()).orElse(null);
    if (target == null) {
      responder.fail(EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT);
    } else if (target.equals(new MinorVersion(etcdVersion.major, etcdVersion.minor - 1))) {
      // etcd accepts this target, so its error for an invalid target would not explain the
      // rejection.
      reject(
          responder,
          "cannot downgrade to etcd %s, which cannot read Tidemark's data; give a Tidemark release such as %s, or move to etcd by restoring a snapshot"
              .formatted(target, level.release()));
    } else if (target.isBefore(MinorVersion.of(FeatureLevel.BASELINE.release()))
        || MinorVersion.of(TidemarkVersion.TIDEMARK).isBefore(target)) {
      responder.fail(EtcdError.INVALID_DOWNGRADE_TARGET_VERSION);
    } else if (target.isBefore(MinorVersion.of(level.release()))) {
      reject(
          responder,
          "cannot downgrade to %1$s: the cluster is at feature level %2$d, which needs Tidemark %3$s or later; save a snapshot and restore it with Tidemark %1$s instead"
              .formatted(target, level.number(), level.release()));
    } else if (current.downgrade().getEnabled()) {
      responder.fail(EtcdError.DOWNGRADE_IN_PROCESS);
    } else if (request.getAction() == DowngradeRequest.DowngradeAction.ENABLE) {
      propose(
          current,
          DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion(target + ".0").build(),
          responder);
    } else {
      responder.sendAndClose(
          response().setHeader(context.header(context.store().revision())).build());
    }
  }

  private static void reject(Responder responder, String reason) {
    responder.fail(Status.FAILED_PRECONDITION.withDescription("tidemark: " + reason));
  }

  private void propose(ClusterVersion current, DowngradeInfo info, Responder responder) {
    ByteString version = response().build().toByteString();
    context
        .writeHandler()
        .propose(
            Command.of(m ->
                m.setDowngrade(
                    HoldFeatureLevelRequest.newBuilder()
                        .setLevel(current.level().number())
                        .setDowngrade(info))),
            responder,
            header -> header.concat(version));
  }

  private DowngradeResponse.Builder response() {
    return DowngradeResponse.newBuilder().setVersion(etcdVersion.toString());
  }
}
