package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.peer.PeerService;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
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
 * Where calls between members are handled: those that every write or read waits for on the network
 * thread that read them, since waking another thread costs more than handling them does.
 *
 * <p>Votes and snapshots write files, and so go to the pool. So do entries for a member that isn't
 * following anybody yet: it may have to wait for the end of its own election, which waits for the
 * network threads of the others, and these for theirs. The first message of a new leader goes there
 * too, since its term is fsynced. A stream belongs to one term, so it is handled inline once one of
 * its messages has shown that this is the member's current term, and the log has an entry of that
 * term: until then the log may be truncated, which fsyncs the durable index.
 */
public final class InlineCallExecutorSupplier
    implements ServerCallExecutorSupplier, ServerInterceptor {
  private static final String APPEND_ENTRIES =
      RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName();

  private final LongPredicate isFollowerInTerm;
  private final Executor blockingExecutor;

  /** Streams between {@link #getExecutor} and {@link #interceptCall}, which share the headers. */
  private final Map<Metadata, AppendStream> pendingStreams = new MapMaker().weakKeys().makeMap();

  /**
   * Calls to one member.
   *
   * @param isFollowerInTerm whether the member follows the leader of a term
   * @param blockingExecutor for what may wait
   */
  public InlineCallExecutorSupplier(LongPredicate isFollowerInTerm, Executor blockingExecutor) {
    this.isFollowerInTerm = isFollowerInTerm;
    this.blockingExecutor = blockingExecutor;
  }

  /** For what may wait: a thread for each such call, and none a minute after the last. */
  public static ExecutorService newCachedPool(String threadName) {
    return Executors.newCachedThreadPool(
        task -> {
          Thread thread = new Thread(task, threadName);
          thread.setDaemon(true);
          return thread;
        });
  }

  /** Whether writes or reads wait for such a call. */
  static boolean isInline(MethodDescriptor<?, ?> method) {
    return isAppendEntries(method) || isInlinePeerRpc(method);
  }

  @Override
  public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata metadata) {
    MethodDescriptor<Q, A> method = call.getMethodDescriptor();
    if (isAppendEntries(method)) {
      AppendStream stream = new AppendStream();
      pendingStreams.put(metadata, stream);
      return stream;
    }
    return isInlinePeerRpc(method) ? Runnable::run : null;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    AppendStream stream = pendingStreams.remove(headers);
    ServerCall.Listener<Q> listener = next.startCall(call, headers);
    if (stream == null) {
      return listener;
    }
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onMessage(Q message) {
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
