package io.tidemark.server.service.maintenance;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.DowngradeRequest;
import io.tidemark.api.etcdserverpb.DowngradeResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.raftcore.apply.LocalStore;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Handles {@code Maintenance.Downgrade}: validates, enables or cancels a downgrade by one minor
 * version. The downgrade is recorded and reported, but does not affect the on-disk format.
 */
public final class DowngradeRpcHandler {
  private static final Pattern VERSION =
      Pattern.compile("(\\d{1,9})\\.(\\d{1,9})(?:\\.(\\d{1,9}))?");
  private static final Status UNKNOWN_METHOD =
      Status.UNKNOWN.withDescription("etcdserver: unknown method");

  private final Authorizer authorizer;
  private final LocalStore store;
  private final WriteHandler writeHandler;
  private final ResponseHeaders responseHeaders;
  private final Matcher clusterVersionParts;

  /**
   * Creates the handler.
   *
   * @param clusterVersion the cluster version in the form {@code x.y.z}
   */
  public DowngradeRpcHandler(
      Authorizer authorizer,
      LocalStore store,
      WriteHandler writeHandler,
      ResponseHeaders responseHeaders,
      String clusterVersion) {
    this.authorizer = authorizer;
    this.store = store;
    this.writeHandler = writeHandler;
    this.responseHeaders = responseHeaders;
    this.clusterVersionParts = VERSION.matcher(clusterVersion);
    if (!clusterVersionParts.matches()) {
      throw new IllegalArgumentException("invalid cluster version: " + clusterVersion);
    }
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry.add(
        MaintenanceGrpc.getDowngradeMethod(), DowngradeRequest.parser(), this::downgrade);
  }

  private void downgrade(DowngradeRequest request, Responder responder) {
    authorizer.authorizeThen(
        responder, RequiredPermission.ADMIN, authorization -> dispatch(request, responder));
  }

  private void dispatch(DowngradeRequest request, Responder responder) {
    switch (request.getAction()) {
      case VALIDATE -> authorizer.afterReadBarrier(responder, () -> validate(request, responder));
      case ENABLE -> authorizer.afterReadBarrier(responder, () -> enable(request, responder));
      case CANCEL -> propose(DowngradeInfo.getDefaultInstance(), responder);
      case UNRECOGNIZED -> responder.fail(UNKNOWN_METHOD);
    }
  }

  private void validate(DowngradeRequest request, Responder responder) {
    validateTarget(request.getVersion())
        .ifPresentOrElse(
            responder::fail,
            () ->
                responder.sendAndClose(
                    CompositeMessage.of(
                        DowngradeResponse.newBuilder()
                            .setHeader(responseHeaders.build(store.revision()))
                            .setVersion(clusterVersion())
                            .build())));
  }

  private void enable(DowngradeRequest request, Responder responder) {
    Optional<EtcdError> rejection = validateTarget(request.getVersion());
    if (rejection.isPresent()) {
      responder.fail(rejection.get());
      return;
    }
    propose(
        DowngradeInfo.newBuilder()
            .setEnabled(true)
            .setTargetVersion(clusterVersionParts.group(1) + "." + previousMinor() + ".0")
            .build(),
        responder);
  }

  private Optional<EtcdError> validateTarget(String targetVersion) {
    Matcher target = VERSION.matcher(targetVersion);
    if (!target.matches()) {
      return Optional.of(EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT);
    }
    boolean oneBelow =
        target.group(1).equals(clusterVersionParts.group(1))
            && Integer.parseInt(target.group(2)) == previousMinor();
    if (!oneBelow) {
      return Optional.of(EtcdError.INVALID_DOWNGRADE_TARGET_VERSION);
    }
    return store.downgradeInfo().getEnabled()
        ? Optional.of(EtcdError.DOWNGRADE_IN_PROCESS)
        : Optional.empty();
  }

  private void propose(DowngradeInfo info, Responder responder) {
    ByteString version =
        DowngradeResponse.newBuilder().setVersion(clusterVersion()).build().toByteString();
    writeHandler.propose(
        new Command.Downgrade(info), responder, response -> response.concat(version));
  }

  private int previousMinor() {
    return Integer.parseInt(clusterVersionParts.group(2)) - 1;
  }

  private String clusterVersion() {
    return clusterVersionParts.group(1) + "." + clusterVersionParts.group(2);
  }
}
