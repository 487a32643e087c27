package io.tidemark.raftcore.ratis.handler;

import static org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.getAppendEntriesMethod;
import static org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.getInstallSnapshotMethod;
import static org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.getRequestVoteMethod;
import static org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.getStartLeaderElectionMethod;

import com.google.common.collect.MapMaker;
import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.tidemark.raftcore.transport.PeerTransport;
import io.tidemark.raftcore.transport.RaftMarshaller;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.jspecify.annotations.Nullable;

/**
 * Puts the handlers in front of Ratis's gRPC service, and chooses the thread for each call on the
 * peer port. A thread switch costs more than handling an AppendEntries request, so the calls on the
 * critical path of writes and reads run on the event loop unless they may block. Thread-safe.
 */
public final class RaftService {
  private final AppendEntriesHandler appendEntries;
  private final VoteHandler votes;
  private final SnapshotHandler snapshots;
  private final Executor blockingExecutor;

  /** The Raft messages on the blocking executor. Each may hold Ratis's locks during disk I/O. */
  private final AtomicInteger blockingMessages = new AtomicInteger();

  /**
   * gRPC asks for a call's executor before it starts the call. The metadata object is the same both
   * times, and so connects an AppendEntries stream to its executor.
   */
  private final Map<Metadata, StreamExecutor> unstarted = new MapMaker().weakKeys().makeMap();

  /**
   * Creates the service of one member.
   *
   * @param blockingExecutor runs the calls that may block
   */
  public RaftService(
      AppendEntriesHandler appendEntries,
      VoteHandler votes,
      SnapshotHandler snapshots,
      Executor blockingExecutor) {
    this.appendEntries = appendEntries;
    this.votes = votes;
    this.snapshots = snapshots;
    this.blockingExecutor = blockingExecutor;
  }

  /**
   * Returns the service to serve in place of Ratis's. It omits Ratis's ReadIndex, which can return
   * a stale index and which no member calls.
   */
  public ServerServiceDefinition wrap(ServerServiceDefinition ratis) {
    return ServerServiceDefinition.builder(RaftServerProtocolServiceGrpc.SERVICE_NAME)
        .addMethod(wrap(ratis, getAppendEntriesMethod(), this::newAppendEntriesStream))
        .addMethod(
            wrap(
                ratis,
                getRequestVoteMethod(),
                (call, metadata) -> votes.new RequestVote(call, metadata)))
        .addMethod(
            wrap(
                ratis,
                getInstallSnapshotMethod(),
                (call, metadata) -> snapshots.new Stream(call, metadata)))
        .addMethod(
            wrap(
                ratis,
                getStartLeaderElectionMethod(),
                (call, metadata) -> votes.new TimeoutNow(call, metadata)))
        .build();
  }

  @SuppressWarnings("unchecked") // the definition was made from the same descriptor
  private static <Q extends MessageLite, R extends MessageLite> ServerMethodDefinition<Q, R> wrap(
      ServerServiceDefinition ratis,
      MethodDescriptor<Q, R> method,
      BiFunction<ServerCall<Q, R>, Metadata, RaftCall<Q, R>> newCall) {
    String name = method.getFullMethodName();
    ServerCallHandler<Q, R> service =
        (ServerCallHandler<Q, R>)
            ratis.getMethods().stream()
                .filter(m -> m.getMethodDescriptor().getFullMethodName().equals(name))
                .findAny()
                .orElseThrow()
                .getServerCallHandler();
    return ServerMethodDefinition.create(
        RaftMarshaller.applyTo(method),
        (call, metadata) -> newCall.apply(call, metadata).start(service));
  }

  private AppendEntriesHandler.Stream newAppendEntriesStream(
      ServerCall<AppendEntriesRequestProto, AppendEntriesReplyProto> call, Metadata metadata) {
    AppendEntriesHandler.Stream stream = appendEntries.new Stream(call, metadata);
    Objects.requireNonNull(unstarted.remove(metadata)).stream = stream;
    return stream;
  }

  /** Returns the executor for a call of any service on the peer port. */
  public <Q, R> Executor getExecutor(ServerCall<Q, R> call, Metadata metadata) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    if (method.getFullMethodName().equals(getAppendEntriesMethod().getFullMethodName())) {
      StreamExecutor executor = new StreamExecutor();
      unstarted.put(metadata, executor);
      return executor;
    }
    if (RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(method.getServiceName())) {
      return this::executeBlocking;
    }
    return PeerTransport.isOnCriticalPath(method) ? Runnable::run : blockingExecutor;
  }

  private void executeBlocking(Runnable task) {
    blockingMessages.incrementAndGet();
    blockingExecutor.execute(() -> {
      try {
        task.run();
      } finally {
        blockingMessages.decrementAndGet();
      }
    });
  }

  private final class StreamExecutor implements Executor {
    private volatile AppendEntriesHandler.@Nullable Stream stream;

    @Override
    public void execute(Runnable task) {
      AppendEntriesHandler.Stream started = stream;
      // Until a stream's first response, the log worker's queue may be full of the entries of
      // earlier streams, which the leader has abandoned because this member's disk has stalled.
      if (started != null
          && started.hasResponded()
          && blockingMessages.get() == 0
          && started.isNonBlocking()) {
        task.run();
      } else {
        executeBlocking(task);
      }
    }
  }
}
