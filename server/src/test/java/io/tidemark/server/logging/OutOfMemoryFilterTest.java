package io.tidemark.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class OutOfMemoryFilterTest {
  private static final Throwable HEAP = new OutOfMemoryError("Java heap space");

  @Test
  void detectsAnExhaustedHeapHoweverItIsLogged() {
    assertDetected(true, log -> log.debug("below the level", HEAP));
    assertDetected(true, log -> log.error("wrapped", new CompletionException(HEAP)));
    assertDetected(true, log -> log.warn("{} and {}", 1, 2, HEAP));
    assertDetected(true, log -> log.atError().setCause(HEAP).log("fluent"));
  }

  @Test
  void ignoresDirectMemoryAndOtherExceptions() {
    Throwable direct = new OutOfMemoryError("Cannot reserve 1024 bytes of direct buffer memory");
    assertDetected(false, log -> log.error("direct", direct));
    assertDetected(false, log -> log.error("text", new RuntimeException("Java heap space")));
    Throwable cyclic = new RuntimeException();
    cyclic.initCause(new RuntimeException(cyclic));
    assertDetected(false, log -> log.debug("cyclic", cyclic));
  }

  private static void assertDetected(boolean expected, Consumer<Logger> logging) {
    AtomicBoolean detected = new AtomicBoolean();
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    context.addTurboFilter(new OutOfMemoryFilter(() -> detected.set(true)));
    Logger log = context.getLogger("test");
    log.setLevel(Level.INFO);
    logging.accept(log);
    assertEquals(expected, detected.get());
  }
}
