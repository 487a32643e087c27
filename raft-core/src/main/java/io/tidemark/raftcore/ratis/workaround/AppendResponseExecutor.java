package io.tidemark.raftcore.ratis.workaround;

import com.google.common.util.concurrent.ForwardingExecutorService;
import io.tidemark.common.concurrent.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.server.RaftServer;

/**
 * Takes the responses to AppendEntries off Ratis's server thread pool, through which each of them
 * would pass to reach the event loop. Other tasks stay on the pool, because they may wait for other
 * members. Thread-safe.
 */
public final class AppendResponseExecutor extends ForwardingExecutorService {
  private static final String FIELD = "serverExecutor";

  /** Ratis submits no other task to the pool through {@code whenCompleteAsync}. */
  private static final Class<?> RESPONSE_TASK = whenCompleteTask();

  private final ExecutorService pool;
  private final Executor responses;

  private AppendResponseExecutor(ExecutorService pool, Executor responses) {
    this.pool = pool;
    this.responses = responses;
  }

  /** Replaces the pool of a division that has not started. */
  public static void install(RaftServer.Division division, Executor responses) {
    ExecutorService pool = (ExecutorService) RatisReflection.getField(division, FIELD);
    RatisReflection.setField(division, FIELD, new AppendResponseExecutor(pool, responses));
  }

  @Override
  protected ExecutorService delegate() {
    return pool;
  }

  @Override
  public void execute(Runnable task) {
    (task.getClass() == RESPONSE_TASK ? responses : pool).execute(task);
  }

  private static Class<?> whenCompleteTask() {
    List<Runnable> tasks = new ArrayList<>();
    Futures.logFailure(
        CompletableFuture.completedFuture(0).whenCompleteAsync((value, failure) -> {}, tasks::add));
    return tasks.get(0).getClass();
  }
}
