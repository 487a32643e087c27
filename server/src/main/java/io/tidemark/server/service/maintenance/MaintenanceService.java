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
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.RaftStatus;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.raftcore.ratis.election.LeadershipTransferResult;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.alarm.ActiveAlarms;
import io.tidemark.statemachine.command.Command;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code etcdserverpb.Maintenance}, but for backups, hashes and downgrades. */
public final class MaintenanceService {
  private static final Logger LOG = LoggerFactory.getLogger(MaintenanceService.class);

  private static final String NO_LEADER = EtcdError.NO_LEADER.message();

  /** etcd gives this one no code. */
  private static final Status TRANSFER_TIMED_OUT =
      Status.UNKNOWN.withDescription(
          "etcdserver: request timed out, leader transfer took too long");

  private final Authorizer guard;
  private final Replica replica;
  private final ReadHandler reads;
  private final WriteHandler writes;
  private final ReadExecutors lanes;
  private final ResponseHeaders headers;
  private final ServerInfo about;
  private final BucketHistogram defragSeconds = BucketHistogram.exponential(0.1, 2, 13);
  private final Counter defragsInFlight;

  /**
   * What a member says about itself.
   *
   * @param version the server's version, {@code x.y.z}
   * @param storageVersion {@code x.y.0}
   * @param quotaBytes largest size of the data; never 0
   */
  public record ServerInfo(String version, String storageVersion, long quotaBytes) {}

  public MaintenanceService(
      Authorizer guard,
      Replica replica,
      ReadHandler reads,
      WriteHandler writes,
      ReadExecutors lanes,
      ResponseHeaders headers,
      ServerInfo about,
      MetricRegistry registry) {
    registry.register("etcd_disk_backend_defrag_duration_seconds", defragSeconds);
    this.defragsInFlight = registry.counter("etcd_disk_defrag_inflight");
    this.guard = guard;
    this.replica = replica;
    this.reads = reads;
    this.writes = writes;
    this.lanes = lanes;
    this.headers = headers;
    this.about = about;
  }

  public void register(MethodRegistry methods) {
    methods
        .add(
            MaintenanceGrpc.getStatusMethod(),
            StatusRequest.parser(),
            (request, reply) -> gated(reply, RequiredPermission.KNOWN, this::status))
        .add(
            MaintenanceGrpc.getAlarmMethod(),
            AlarmRequest.parser(),
            (request, reply) ->
                gated(
                    reply,
                    request.getAction() == AlarmRequest.AlarmAction.GET
                        ? RequiredPermission.KNOWN
                        : RequiredPermission.ADMIN,
                    open -> alarm(request, open)))
        .add(
            MaintenanceGrpc.getDefragmentMethod(),
            DefragmentRequest.parser(),
            (request, reply) -> gated(reply, RequiredPermission.ADMIN, this::defragment))
        .add(
            MaintenanceGrpc.getMoveLeaderMethod(),
            MoveLeaderRequest.parser(),
            (request, reply) ->
                gated(reply, RequiredPermission.ADMIN, open -> moveLeader(request, open)));
  }

  private void gated(Responder reply, RequiredPermission right, Consumer<Responder> handler) {
    EtcdError refusal = guard.gate().refusal(reply.headers());
    if (refusal != null) {
      reply.fail(refusal);
    } else {
      guard.pass(reply, right, admission -> handler.accept(reply));
    }
  }

  private void status(Responder reply) {
    RaftStatus status = replica.status();
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(headers.message(status.appliedRevision()))
            .setVersion(about.version())
            .setStorageVersion(about.storageVersion())
            .setDbSize(Math.max(1, status.dbSize()))
            .setDbSizeInUse(status.dbSizeInUse())
            .setDbSizeQuota(about.quotaBytes())
            .setLeader(status.leaderId())
            .setRaftTerm(status.term())
            .setRaftIndex(status.commitIndex())
            .setRaftAppliedIndex(status.appliedIndex())
            .setIsLearner(status.isLearner())
            .setDowngradeInfo(replica.downgrade());
    if (status.leaderId() == 0) {
      response.addErrors(NO_LEADER);
    }
    replica.alarms().all().forEach(alarm -> response.addErrors(text(alarm)));
    send(reply, response.build());
  }

  private static String text(AlarmMember alarm) {
    return "memberID:"
        + Long.toUnsignedString(alarm.getMemberID())
        + " alarm:"
        + alarm.getAlarm().name();
  }

  private void alarm(AlarmRequest request, Responder reply) {
    if (request.getAction() != AlarmRequest.AlarmAction.GET) {
      writes.propose(new Command.Alarm(request), reply);
      return;
    }
    reads.answer(
        true,
        lanes.quick(),
        RequiredPermission.KNOWN,
        reply,
        view -> alarms(view, request.getAlarm()));
  }

  private CompositeMessage alarms(ReadView view, AlarmType type) {
    return CompositeMessage.of(
        AlarmResponse.newBuilder()
            .setHeader(headers.message(view.revision()))
            .addAllAlarms(ActiveAlarms.load(view).ofType(type))
            .build()
            .toByteString());
  }

  /**
   * There is nothing to defragment. What compaction has left behind is waited for, so that the size
   * has fallen when this answers; reads and writes go on meanwhile.
   */
  private void defragment(Responder reply) {
    LOG.info("starting defragment");
    long startNanos = System.nanoTime();
    defragsInFlight.inc();
    reply.faultOn(
        replica
            .defragment()
            .whenComplete((done, failure) -> defragmented(System.nanoTime() - startNanos, failure))
            .thenRun(() -> send(reply, DefragmentResponse.getDefaultInstance())));
  }

  private void defragmented(long nanos, @Nullable Throwable failure) {
    defragsInFlight.dec();
    if (failure != null) {
      LOG.atWarn().addKeyValue("error", failure.toString()).log("failed to defragment");
      return;
    }
    defragSeconds.observe(nanos / 1e9);
    LOG.atInfo()
        .addKeyValue("current-db-size-bytes", replica.dbSize())
        .addKeyValue("took", GoDuration.millis(nanos))
        .log("finished defragment");
  }

  private void moveLeader(MoveLeaderRequest request, Responder reply) {
    reply.faultOn(
        replica.moveLeadership(request.getTargetID()).thenAccept(move -> moved(move, reply)));
  }

  private static void moved(LeadershipTransferResult move, Responder reply) {
    switch (move) {
      case DONE -> send(reply, MoveLeaderResponse.getDefaultInstance());
      case NOT_LEADING -> reply.fail(EtcdError.NOT_LEADER);
      case NO_SUCH_VOTER -> reply.fail(EtcdError.BAD_LEADER_TRANSFEREE);
      case TIMED_OUT -> reply.fail(TRANSFER_TIMED_OUT);
    }
  }

  private static void send(Responder reply, MessageLite message) {
    reply.send(CompositeMessage.of(message.toByteString()));
  }
}
