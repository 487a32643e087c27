package io.tidemark.raftcore;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** An error on any of a member's threads reaches the member. */
class MemberExecutorsTest {
  private final BlockingQueue<Error> faults = new LinkedBlockingQueue<>();
  private final MemberExecutors threads = new MemberExecutors("t", faults::add);

  @AfterEach
  void close() {
    threads.close();
  }

  @Test
  void everyErrorIsTold() throws InterruptedException {
    Error error = new OutOfMemoryError("on purpose");
    Runnable failing =
        () -> {
          throw error;
        };
    List<Runnable> ways = new ArrayList<>(oneOffSubmissions(failing));
    ways.add(() -> threads.every(1, failing));
    ways.add(() -> threads.everyForLeases(1, failing));
    for (Runnable way : ways) {
      way.run();
      assertEquals(error, faults.poll(5, TimeUnit.SECONDS));
    }
    assertEquals(0, faults.size());
  }

  private List<Runnable> oneOffSubmissions(Runnable task) {
    return List.of(
        () -> threads.leaseThread().execute(task),
        () -> threads.leaseThread().schedule(task, 1),
        () -> threads.after(Duration.ofMillis(1), task),
        () -> threads.timer.execute(task),
        () -> threads.digest.execute(task),
        () -> threads.background.execute(task),
        () -> threads.complete.execute(task));
  }

  @Test
  void everyExceptionIsLogged() throws InterruptedException {
    BlockingQueue<String> logged = new LinkedBlockingQueue<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            logged.add(event.getLevel() + " " + event.getThrowableProxy().getMessage());
          }
        };
    appender.start();
    Logger logger = (Logger) LoggerFactory.getLogger(MemberExecutors.class);
    logger.addAppender(appender);
    try {
      Runnable failing =
          () -> {
            throw new IllegalStateException("on purpose");
          };
      for (Runnable submission : oneOffSubmissions(failing)) {
        submission.run();
        assertEquals("ERROR on purpose", logged.poll(5, TimeUnit.SECONDS));
      }
    } finally {
      logger.detachAppender(appender);
    }
    assertEquals(0, faults.size());
  }

  @Test
  void anExceptionOfAPeriodicTaskIsNoReasonToEnd() throws InterruptedException {
    CountDownLatch runs = new CountDownLatch(3);
    threads.every(
        1,
        () -> {
          runs.countDown();
          throw new IllegalStateException("on purpose");
        });
    assertEquals(true, runs.await(5, TimeUnit.SECONDS));
    assertEquals(0, faults.size());
  }
}
