package io.tidemark.server.service.maintenance;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.api.etcdserverpb.DefragmentResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.MoveLeaderResponse;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.member.membership.ClusterAdmin;
import io.tidemark.member.status.RaftStatus;
import io.tidemark.member.status.StatusReporter;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.raftcore.ratis.election.LeadershipTransferResult;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.alarm.ActiveAlarms;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.ClusterVersion;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements Status, Alarm, Defragment and MoveLeader of {@code etcdserverpb.Maintenance}.
 * Snapshot, Hash, HashKV and Downgrade have their own handlers.
 */
public final class MaintenanceService {
  private static final Logger LOG = LoggerFactory.getLogger(MaintenanceService.class);

  private static final String NO_LEADER = EtcdError.NO_LEADER.message();

  /** etcd maps this error to no gRPC code, so it is sent as UNKNOWN. */
  private static final Status TRANSFER_TIMED_OUT =
      Status.UNKNOWN.withDescription(
          "etcdserver: request timed out, leader transfer took too long");

  private final Authorizer authorizer;
  private final LocalStore store;
  private final StatusReporter statusReporter;
  private final ClusterAdmin admin;
  private final BackgroundTasks backgroundTasks;
  private final ReadHandler readHandler;
  private final WriteHandler writeHandler;
  private final ReadExecutors readExecutors;
  private final ResponseHeaders responseHeaders;
  private final ServerInfo serverInfo;
  private final BucketHistogram defragSeconds = BucketHistogram.exponential(0.1, 2, 13);
  private final Counter defragsInFlight;

  /**
   * The static information in a Status response.
   *
   * @param version the versions to report
   * @param quotaBytes the backend quota; never 0
   */
  public record ServerInfo(TidemarkVersion version, long quotaBytes) {}

  /** The components that the service uses. */
  public record Dependencies(
      Authorizer authorizer,
      LocalStore store,
      StatusReporter statusReporter,
      ClusterAdmin admin,
      BackgroundTasks backgroundTasks,
      ReadHandler readHandler,
      WriteHandler writeHandler,
      ReadExecutors readExecutors,
      ResponseHeaders responseHeaders) {}

  public MaintenanceService(
      Dependencies dependencies, ServerInfo serverInfo, MetricRegistry registry) {
    registry.register("etcd_disk_backend_defrag_duration_seconds", defragSeconds);
    this.defragsInFlight = registry.counter("etcd_disk_defrag_inflight");
    this.authorizer = dependencies.authorizer;
    this.store = dependencies.store;
    this.statusReporter = dependencies.statusReporter;
    this.admin = dependencies.admin;
    this.backgroundTasks = dependencies.backgroundTasks;
    this.readHandler = dependencies.readHandler;
    this.writeHandler = dependencies.writeHandler;
    this.readExecutors = dependencies.readExecutors;
    this.responseHeaders = dependencies.responseHeaders;
    this.serverInfo = serverInfo;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(
            MaintenanceGrpc.getStatusMethod(),
            StatusRequest.parser(),
            (request, responder) ->
                authorizeThen(responder, RequiredPermission.AUTHENTICATED, this::status))
        .add(
            MaintenanceGrpc.getAlarmMethod(),
            AlarmRequest.parser(),
            (request, responder) ->
                authorizeThen(
                    responder,
                    request.getAction() == AlarmRequest.AlarmAction.GET
                        ? RequiredPermission.AUTHENTICATED
                        : RequiredPermission.ADMIN,
                    authorized -> alarm(request, authorized)))
        .add(
            MaintenanceGrpc.getDefragmentMethod(),
            DefragmentRequest.parser(),
            (request, responder) ->
                authorizeThen(responder, RequiredPermission.ADMIN, this::defragment))
        .add(
            MaintenanceGrpc.getMoveLeaderMethod(),
            MoveLeaderRequest.parser(),
            (request, responder) ->
                authorizeThen(
                    responder,
                    RequiredPermission.ADMIN,
                    authorized -> moveLeader(request, authorized)));
  }

  private void authorizeThen(
      Responder responder, RequiredPermission required, Consumer<Responder> handler) {
    authorizer.authorizeThen(responder, required, authorization -> handler.accept(responder));
  }

  private void status(Responder responder) {
    RaftStatus status = statusReporter.status();
    ClusterVersion clusterVersion = store.clusterVersion();
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(responseHeaders.build(status.appliedRevision()))
            .setVersion(serverInfo.version().server())
            .setStorageVersion(serverInfo.version().storage(clusterVersion.level().number()))
            .setDbSize(Math.max(1, status.dbSize()))
            .setDbSizeInUse(status.dbSizeInUse())
            .setDbSizeQuota(serverInfo.quotaBytes())
            .setLeader(status.leaderId())
            .setRaftTerm(status.term())
            .setRaftIndex(status.commitIndex())
            .setRaftAppliedIndex(status.appliedIndex())
            .setIsLearner(status.isLearner())
            .setDowngradeInfo(clusterVersion.downgrade());
    if (status.leaderId() == 0) {
      response.addErrors(NO_LEADER);
    }
    store.alarms().all().forEach(alarm -> response.addErrors(formatAlarm(alarm)));
    send(responder, response.build());
  }

  private static String formatAlarm(AlarmMember alarm) {
    return "memberID:"
        + Long.toUnsignedString(alarm.getMemberID())
        + " alarm:"
        + alarm.getAlarm().name();
  }

  private void alarm(AlarmRequest request, Responder responder) {
    if (request.getAction() != AlarmRequest.AlarmAction.GET) {
      writeHandler.propose(new Command.Alarm(request), responder);
      return;
    }
    readHandler.read(
        true,
        readExecutors.shortReads(),
        RequiredPermission.AUTHENTICATED,
        responder,
        view -> alarmResponse(view, request.getAlarm()));
  }

  private CompositeMessage alarmResponse(ReadView view, AlarmType type) {
    return CompositeMessage.of(
        AlarmResponse.newBuilder()
            .setHeader(responseHeaders.build(view.revision()))
            .addAllAlarms(ActiveAlarms.load(view).ofType(type))
            .build());
  }

  /**
   * Waits until the space of compacted history has been reclaimed, so that the database size has
   * dropped when it returns. Reads and writes are not blocked.
   */
  private void defragment(Responder responder) {
    LOG.info("starting defragment");
    long startNanos = System.nanoTime();
    defragsInFlight.inc();
    responder.failOnException(
        backgroundTasks
            .defragment()
            .whenComplete(
                (done, failure) -> onDefragmentDone(System.nanoTime() - startNanos, failure))
            .thenRun(() -> send(responder, DefragmentResponse.getDefaultInstance())));
  }

  private void onDefragmentDone(long nanos, @Nullable Throwable failure) {
    defragsInFlight.dec();
    if (failure != null) {
      LOG.atWarn().addKeyValue("error", failure.toString()).log("failed to defragment");
      return;
    }
    defragSeconds.observe(nanos / 1e9);
    LOG.atInfo()
        .addKeyValue("current-db-size-bytes", store.logicalBytes())
        .addKeyValue("took", GoDuration.formatMillis(nanos))
        .log("finished defragment");
  }

  private void moveLeader(MoveLeaderRequest request, Responder responder) {
    responder.failOnException(
        admin
            .transferLeadership(request.getTargetID())
            .thenAccept(result -> respondToMoveLeader(result, responder)));
  }

  private static void respondToMoveLeader(LeadershipTransferResult result, Responder responder) {
    switch (result) {
      case DONE -> send(responder, MoveLeaderResponse.getDefaultInstance());
      case NOT_LEADING -> responder.fail(EtcdError.NOT_LEADER);
      case NO_SUCH_VOTER -> responder.fail(EtcdError.BAD_LEADER_TRANSFEREE);
      case TIMED_OUT -> responder.fail(TRANSFER_TIMED_OUT);
    }
  }

  private static void send(Responder responder, MessageLite message) {
    responder.sendAndClose(CompositeMessage.of(message));
  }
}
