package io.tidemark.raftcore.ratis.transport;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocalThread;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class InlineResponseInterceptorTest {
  private final InlineResponseInterceptor replies = new InlineResponseInterceptor();

  private Thread handler() {
    CompletableFuture<Thread> handler = new CompletableFuture<>();
    replies.execute(() -> handler.complete(Thread.currentThread()));
    return handler.join();
  }

  @Test
  void areHandledWhereTheyAreRead() throws Exception {
    CompletableFuture<Thread> handler = new CompletableFuture<>();
    Thread network = new FastThreadLocalThread(() -> handler.complete(handler()));
    network.start();
    assertSame(network, handler.get());
  }

  @Test
  void neverInterruptWhoCalls() {
    assertNotSame(Thread.currentThread(), handler());
  }
}
