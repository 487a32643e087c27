package io.tidemark.server.service.maintenance;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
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
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.member.membership.ClusterAdmin;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.ClusterVersion;
import java.util.concurrent.CompletableFuture;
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

  private final ServiceContext context;
  private final StatusReporter statusReporter;
  private final ClusterAdmin admin;
  private final BackgroundTasks backgroundTasks;
  private final TidemarkVersion version;
  private final long quotaBytes;
  private final BucketHistogram defragSeconds = BucketHistogram.exponential(0.1, 2, 13);
  private final Counter defragsInFlight;

  /**
   * Creates the service.
   *
   * @param quotaBytes the backend quota to report; never 0
   */
  public MaintenanceService(
      ServiceContext context,
      StatusReporter statusReporter,
      ClusterAdmin admin,
      BackgroundTasks backgroundTasks,
      TidemarkVersion version,
      long quotaBytes,
      MetricRegistry registry) {
    registry.register("etcd_disk_backend_defrag_duration_seconds", defragSeconds);
    this.defragsInFlight = registry.counter("etcd_disk_defrag_inflight");
    this.context = context;
    this.statusReporter = statusReporter;
    this.admin = admin;
    this.backgroundTasks = backgroundTasks;
    this.version = version;
    this.quotaBytes = quotaBytes;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(
            MaintenanceGrpc.getStatusMethod(),
            context.requiring(RequiredPermission.AUTHENTICATED, this::status))
        .add(MaintenanceGrpc.getAlarmMethod(), this::alarm)
        .add(MaintenanceGrpc.getDefragmentMethod(), context.asRoot(this::defragment))
        .add(MaintenanceGrpc.getMoveLeaderMethod(), context.asRoot(this::moveLeader));
  }

  private void status(StatusRequest request, Responder responder) {
    RaftStatus status = statusReporter.status();
    ClusterVersion clusterVersion = context.store().clusterVersion();
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(context.header(status.appliedRevision()))
            .setVersion(version.server())
            .setStorageVersion(version.storage(clusterVersion.level().number()))
            .setDbSize(Math.max(1, status.dbSize()))
            .setDbSizeInUse(status.dbSizeInUse())
            .setDbSizeQuota(quotaBytes)
            .setLeader(status.leaderId())
            .setRaftTerm(status.term())
            .setRaftIndex(status.commitIndex())
            .setRaftAppliedIndex(status.appliedIndex())
            .setIsLearner(status.isLearner())
            .setDowngradeInfo(clusterVersion.downgrade());
    if (status.leaderId() == 0) {
      response.addErrors(NO_LEADER);
    }
    context.store().alarms().all().forEach(alarm -> response.addErrors(formatAlarm(alarm)));
    responder.sendAndClose(response.build());
  }

  private static String formatAlarm(AlarmMember alarm) {
    return "memberID:"
        + Long.toUnsignedString(alarm.getMemberID())
        + " alarm:"
        + alarm.getAlarm().name();
  }

  private void alarm(AlarmRequest request, Responder responder) {
    RequestHandler<AlarmRequest> handler =
        request.getAction() == AlarmRequest.AlarmAction.GET
            ? context.requiring(RequiredPermission.AUTHENTICATED, this::listAlarms)
            : context.asRoot(this::changeAlarm);
    handler.handle(request, responder);
  }

  private void changeAlarm(AlarmRequest request, Responder responder) {
    context.writeHandler().propose(Command.of(m -> m.setAlarm(request)), responder);
  }

  private void listAlarms(AlarmRequest request, Responder responder) {
    context.shortRead(
        true,
        RequiredPermission.AUTHENTICATED,
        responder,
        view -> alarmResponse(view, request.getAlarm()));
  }

  private ByteString alarmResponse(ReadView view, AlarmType type) {
    return AlarmResponse.newBuilder()
        .setHeader(context.header(view.revision()))
        .addAllAlarms(ActiveAlarms.load(view).ofType(type))
        .build()
        .toByteString();
  }

  /**
   * Waits until the space of compacted history has been reclaimed, so that the database size has
   * dropped when it returns. Reads and writes are not blocked.
   */
  private void defragment(DefragmentRequest request, Responder responder) {
    responder.startOperation(
        this::startDefragment,
        done -> responder.sendAndClose(DefragmentResponse.getDefaultInstance()));
  }

  private CompletableFuture<Void> startDefragment() {
    LOG.info("starting defragment");
    long startNanos = System.nanoTime();
    defragsInFlight.inc();
    return backgroundTasks
        .defragment()
        .whenComplete((done, failure) -> onDefragmentDone(System.nanoTime() - startNanos, failure));
  }

  private void onDefragmentDone(long nanos, @Nullable Throwable failure) {
    defragsInFlight.dec();
    if (failure != null) {
      LOG.atWarn().addKeyValue("error", failure.toString()).log("failed to defragment");
      return;
    }
    defragSeconds.observe(nanos / 1e9);
    LOG.atInfo()
        .addKeyValue("current-db-size-bytes", context.store().logicalBytes())
        .addKeyValue("took", GoDuration.formatMillis(nanos))
        .log("finished defragment");
  }

  private void moveLeader(MoveLeaderRequest request, Responder responder) {
    backgroundTasks.leaderPlacement().onManualMove();
    responder.startOperation(
        () -> admin.transferLeadership(request.getTargetID()),
        result -> respondToMoveLeader(result, responder));
  }

  private static void respondToMoveLeader(LeadershipTransferResult result, Responder responder) {
    switch (result) {
      case DONE -> responder.sendAndClose(MoveLeaderResponse.getDefaultInstance());
      case NOT_LEADING -> responder.fail(EtcdError.NOT_LEADER);
      case NO_SUCH_VOTER -> responder.fail(EtcdError.BAD_LEADER_TRANSFEREE);
      case TIMED_OUT -> responder.fail(TRANSFER_TIMED_OUT);
    }
  }
}
