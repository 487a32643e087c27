package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.flow.FairExecutor;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the point reads of one event loop iteration are handed to the read threads. */
@Timeout(60)
final class ReadBatchingTest {
  @TempDir Path data;

  @Test
  void readsShareOneTaskUntilOneIsSlow() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(server.member)) {
      BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
      ReadHandler readHandler = services.newReadHandler(services.readExecutors.scans());
      List<Runnable> arrivals = new ArrayList<>();
      services.methodRegistry.add(
          KVGrpc.getRangeMethod(),
          RangeRequest.parser(),
          (request, responder) ->
              arrivals.add(
                  () ->
                      readHandler.readKey(
                          true,
                          tasks::add,
                          RequiredPermission.NONE,
                          responder,
                          view -> slowEcho(request))));
      List<FakeServerCall> calls = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        RangeRequest request =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + i)).build();
        calls.add(services.call(KVGrpc.getRangeMethod(), request));
      }

      services.manualTimerEventLoop.execute(() -> arrivals.forEach(Runnable::run));
      FairExecutor.Task batch = (FairExecutor.Task) tasks.take();
      assertEquals(3 * (FairExecutor.TASK_OVERHEAD_BYTES + 4), batch.bytes());
      batch.run();
      assertEquals(2, tasks.size());
      tasks.forEach(Runnable::run);

      for (int i = 0; i < 3; i++) {
        assertEquals(Status.OK, calls.get(i).closed.get());
        assertEquals("k" + i, calls.get(i).messages.remove().toByteString().toStringUtf8());
      }
    }
  }

  /** Takes longer than a thread works on one batch. */
  private static CompositeMessage slowEcho(RangeRequest request) {
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos <= ReadHandler.MAX_BATCH_NANOS) {
      Thread.onSpinWait();
    }
    return CompositeMessage.of(request.getKey());
  }
}
