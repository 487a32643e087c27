package io.tidemark.server;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.access.Gate;
import io.tidemark.server.access.Guard;
import io.tidemark.server.access.Headers;
import io.tidemark.server.access.Identities;
import io.tidemark.server.access.Identity;
import io.tidemark.server.access.LeaderLoss;
import io.tidemark.server.access.Quota;
import io.tidemark.server.access.ReadLanes;
import io.tidemark.server.access.Reads;
import io.tidemark.server.access.Replica;
import io.tidemark.server.concurrency.ConcurrencyServices;
import io.tidemark.server.lease.LeaseGrants;
import io.tidemark.server.rpc.ByteSemaphore;
import io.tidemark.server.rpc.Methods;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.request.RequestLimits;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a member that services are built of, in the hands of a test; nobody needs a name.
 */
final class DirectServices implements AutoCloseable {
  static final int BYTES_MAX = 1 << 21;

  final ReadLanes lanes = new ReadLanes("direct");
  final Methods methods = new Methods(BYTES_MAX);
  final Headers headers = new Headers(1, 2, () -> 3);
  final AdmissionValidator checks = new AdmissionValidator(new RequestLimits(128, BYTES_MAX));

  /** Every view that was opened. */
  final BlockingQueue<ReadView> views = new LinkedBlockingQueue<>();

  final Loop loop = new Loop();

  /** The account of the calls' connection; none unless a test sets one. */
  ByteSemaphore.@Nullable Account responses;

  final Replica replica;
  final Guard guard;
  final Quota quota;

  /** Whether the store can't be read any more. */
  volatile boolean broken;

  /** Whether what the log answers waits in {@link #answers} for the test to hand it over. */
  volatile boolean holdsAnswers;

  final BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();

  private final LeaderLoss leaderLoss;

  DirectServices(Member member) {
    Replica whole = new RaftReplica(member.raft());
    replica =
        (Replica)
            Proxy.newProxyInstance(
                Replica.class.getClassLoader(),
                new Class<?>[] {Replica.class},
                (proxy, method, arguments) -> {
                  if (broken && method.getName().equals("view")) {
                    throw new IllegalStateException("the store is closed");
                  }
                  try {
                    Object result = method.invoke(whole, arguments);
                    if (result instanceof ReadView view) {
                      views.add(view);
                    }
                    return holdsAnswers && method.getName().equals("propose")
                        ? held((CompletableFuture<?>) result)
                        : result;
                  } catch (InvocationTargetException e) {
                    throw e.getCause();
                  }
                });
    guard = new Guard(new Gate(() -> true), new Nobody(), replica);
    quota = new Quota(replica, -1, 2);
    leaderLoss = new LeaderLoss("direct", guard.gate(), Duration.ofHours(1));
  }

  private <T> CompletableFuture<T> held(CompletableFuture<T> answer) {
    CompletableFuture<T> late = new CompletableFuture<>();
    var unused = answer.thenAccept(value -> answers.add(() -> late.complete(value)));
    return late;
  }

  /** Serves locks and elections from now on. */
  void serveQueues() {
    LeaseGrants grants = new LeaseGrants(Duration.ofSeconds(1));
    new ConcurrencyServices(
            new ConcurrencyServices.Access(
                guard, quota, checks, replica, reads(lanes.scans()), lanes, grants),
            leaderLoss,
            headers)
        .register(methods);
  }

  Reads reads(Executor scans) {
    return new Reads(replica, guard, scans, scans, new MetricRegistry());
  }

  DirectCall call(MethodDescriptor<?, ?> method, MessageLite request) {
    return DirectCall.start(methods, method, request, loop, responses);
  }

  @Override
  public void close() {
    leaderLoss.close();
    loop.shutdownNow();
    lanes.close();
  }

  private static final class Nobody implements Identities {
    @Override
    public Identity of(Metadata headers, Attributes attributes, AuthState state) {
      return new Identity(AuthInfo.ANONYMOUS, null);
    }

    @Override
    public Metadata credentials(Metadata headers) {
      return headers;
    }

    @Override
    public boolean hasToken(Metadata headers) {
      return false;
    }

    @Override
    public boolean isAhead(Metadata headers) {
      return false;
    }
  }

  /** What is to be run later; the test does it. */
  record Timer(Runnable action, long minutes, ScheduledFuture<?> future) {}

  /** An event loop whose timers are the test's. */
  static final class Loop extends ScheduledThreadPoolExecutor {
    final BlockingQueue<Timer> timers = new LinkedBlockingQueue<>();

    Loop() {
      super(1);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable action, long delay, TimeUnit unit) {
      if (delay == 0) {
        return super.schedule(action, delay, unit);
      }
      ScheduledFuture<?> future = super.schedule(() -> {}, delay, unit);
      timers.add(new Timer(action, unit.toMinutes(delay), future));
      return future;
    }
  }
}
