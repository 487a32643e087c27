package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the point reads of one event loop iteration are handed to the read threads. */
@Timeout(60)
@Tag("slow")
final class ReadBatchingTest {
  @TempDir Path data;

  @Test
  void readsShareOneTaskUntilOneIsSlow() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(server.member)) {
      BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
      List<Runnable> arrivals = deferReads(services, true, tasks::add, ReadBatchingTest::slowEcho);
      List<FakeServerCall> calls = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        RangeRequest request =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + i)).build();
        calls.add(services.call(KVGrpc.getRangeMethod(), request));
      }

      services.eventLoop.execute(() -> arrivals.forEach(Runnable::run));
      FairExecutor.Task batch = (FairExecutor.Task) tasks.take();
      assertEquals(3 * FairExecutor.TASK_OVERHEAD_BYTES, batch.bytes());
      batch.run();
      assertEquals(2, tasks.size());
      tasks.forEach(Runnable::run);

      for (int i = 0; i < 3; i++) {
        assertEquals(Status.OK, calls.get(i).closed.get());
        assertEquals("k" + i, calls.get(i).messages.remove().toStringUtf8());
      }
    }
  }

  @Test
  void backlogIsQueuedByClient() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(server.member)) {
      Metadata.Key<String> name = Metadata.Key.of("name", Metadata.ASCII_STRING_MARSHALLER);
      Map<String, ClientAccount> clients =
          Map.of("a", new ClientAccount("a"), "b", new ClientAccount("b"));
      services.classifier =
          (headers, attributes, requested) ->
              new CallClassifier.Classification(
                  Objects.requireNonNull(clients.get(headers.get(name))), () -> requested);
      BlockingQueue<FairExecutor.Task> tasks = new LinkedBlockingQueue<>();
      List<Runnable> arrivals =
          deferReads(
              services,
              false,
              task -> tasks.add((FairExecutor.Task) task),
              request -> request.getKey());
      for (String client : List.of("a", "b")) {
        Metadata headers = new Metadata();
        headers.put(name, client);
        FakeServerCall.start(
            Objects.requireNonNull(
                services.methodRegistry.find(KVGrpc.getRangeMethod().getFullMethodName())),
            headers,
            RangeRequest.getDefaultInstance(),
            services.eventLoop,
            null);
      }
      Runnable bothRead = () -> arrivals.forEach(Runnable::run);

      services.eventLoop.execute(arrivals.get(0));
      FairExecutor.Task alone = tasks.take();
      assertEquals("a", alone.flow().client().name());
      assertEquals(FairExecutor.TASK_OVERHEAD_BYTES, alone.bytes());

      List<FairExecutor.Task> shared = new ArrayList<>();
      while (shared.size() < PointReadBatcher.MAX_QUEUED_SHARED_TASKS) {
        services.eventLoop.execute(bothRead);
        shared.add(tasks.take());
      }
      assertEquals(
          List.of(Flow.shared(Priority.NORMAL)),
          shared.stream().map(FairExecutor.Task::flow).distinct().toList());
      services.eventLoop.execute(bothRead);
      assertEquals("a", tasks.take().flow().client().name());
      assertEquals("b", tasks.take().flow().client().name());

      shared.get(0).run();
      tasks.clear(); // A slow first read leaves the second one to a task of its own.
      services.eventLoop.execute(bothRead);
      assertEquals(Flow.shared(Priority.NORMAL), tasks.take().flow());
    }
  }

  /** Takes longer than a thread works on one batch. */
  private static ByteString slowEcho(RangeRequest request) {
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos <= PointReadBatcher.MAX_BATCH_NANOS) {
      Thread.onSpinWait();
    }
    return request.getKey();
  }

  /**
   * Registers Range, and returns a list to which each call adds the action that starts its read.
   */
  private static List<Runnable> deferReads(
      ServiceFixture services,
      boolean linearizable,
      Executor executor,
      Function<RangeRequest, ByteString> read) {
    ReadHandler readHandler = services.newReadHandler(services.readExecutors.scans());
    List<Runnable> arrivals = new ArrayList<>();
    services.methodRegistry.add(
        KVGrpc.getRangeMethod(),
        (request, responder) ->
            arrivals.add(() ->
                readHandler.readKey(
                    linearizable,
                    executor,
                    RequiredPermission.NONE,
                    responder,
                    view -> read.apply(request))));
    return arrivals;
  }
}
