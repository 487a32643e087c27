package io.tidemark.raftcore.ratis.transport;

import io.tidemark.api.concurrent.DaemonThreads;
import io.tidemark.raftcore.peer.PeerService;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.common.collect.MapMaker;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the executor for incoming peer RPCs.
 *
 * <p>Ratis hands every call to a thread pool, and the thread switch costs more than handling an
 * AppendEntries request. This class runs the RPCs on the critical path of writes and reads inline,
 * on the event loop.
 *
 * <p>Calls that may block still go to the pool. Votes and snapshots write files. AppendEntries to a
 * member that is not a follower yet may wait for that member's election to end, which depends on
 * the event loops of the other members and could deadlock with them. The first request of a new
 * leader fsyncs the term. A stream belongs to one term, so it is handled inline once a request has
 * shown that its term is the member's current term and the log has an entry of that term. Until
 * then the log may be truncated, which fsyncs the durable index.
 */
public final class InlineCallExecutorSupplier
    implements ServerCallExecutorSupplier, ServerInterceptor {
  private static final String APPEND_ENTRIES =
      RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName();

  private final LongPredicate isFollowerInTerm;
  private final Executor blockingExecutor;

  /**
   * Passes each stream from {@link #getExecutor} to {@link #interceptCall}, keyed by the headers
   * object that both receive.
   */
  private final Map<Metadata, AppendStream> pendingStreams = new MapMaker().weakKeys().makeMap();

  /**
   * Creates the supplier of one member.
   *
   * @param isFollowerInTerm tests whether the member follows the leader of a term
   * @param blockingExecutor runs the calls that may block
   */
  public InlineCallExecutorSupplier(LongPredicate isFollowerInTerm, Executor blockingExecutor) {
    this.isFollowerInTerm = isFollowerInTerm;
    this.blockingExecutor = blockingExecutor;
  }

  /**
   * Creates a pool of daemon threads for blocking tasks. It has one thread per running task, and
   * idle threads exit after 5 s, so that a pool shared by the JVM leaves none behind a closed
   * member.
   */
  public static ExecutorService newCachedPool(String threadName) {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        5,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        DaemonThreads.factory(threadName));
  }

  /** Returns whether an RPC is on the critical path of writes or reads. */
  static boolean isInline(MethodDescriptor<?, ?> method) {
    return isAppendEntries(method) || isInlinePeerRpc(method);
  }

  @Override
  public <ReqT, RespT> @Nullable Executor getExecutor(
      ServerCall<ReqT, RespT> call, Metadata metadata) {
    MethodDescriptor<ReqT, RespT> method = call.getMethodDescriptor();
    if (isAppendEntries(method)) {
      AppendStream stream = new AppendStream();
      pendingStreams.put(metadata, stream);
      return stream;
    }
    return isInlinePeerRpc(method) ? Runnable::run : null;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    AppendStream stream = pendingStreams.remove(headers);
    ServerCall.Listener<ReqT> listener = next.startCall(call, headers);
    if (stream == null) {
      return listener;
    }
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onMessage(ReqT message) {
        if (message instanceof AppendEntriesRequestProto request) {
          stream.term = request.getLeaderTerm();
        }
        super.onMessage(message);
      }
    };
  }

  /** The executor of one AppendEntries stream. */
  private final class AppendStream implements Executor {
    private volatile long term = -1;

    @Override
    public void execute(Runnable task) {
      if (isFollowerInTerm.test(term)) {
        task.run();
      } else {
        blockingExecutor.execute(task);
      }
    }
  }

  private static boolean isAppendEntries(MethodDescriptor<?, ?> method) {
    return method.getFullMethodName().equals(APPEND_ENTRIES);
  }

  private static boolean isInlinePeerRpc(MethodDescriptor<?, ?> method) {
    return PeerService.INLINE_METHODS.contains(method.getBareMethodName());
  }
}
