package io.tidemark.raftcore.ratis.transport;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocalThread;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class InlineResponseInterceptorTest {
  private final InlineResponseInterceptor interceptor = new InlineResponseInterceptor();

  private Thread handlerThread() {
    CompletableFuture<Thread> handler = new CompletableFuture<>();
    interceptor.execute(() -> handler.complete(Thread.currentThread()));
    return handler.join();
  }

  @Test
  void runsInlineOnEventLoop() throws Exception {
    CompletableFuture<Thread> handler = new CompletableFuture<>();
    Thread eventLoop = new FastThreadLocalThread(() -> handler.complete(handlerThread()));
    eventLoop.start();
    assertSame(eventLoop, handler.get());
  }

  @Test
  void usesPoolOffEventLoop() {
    assertNotSame(Thread.currentThread(), handlerThread());
  }
}
