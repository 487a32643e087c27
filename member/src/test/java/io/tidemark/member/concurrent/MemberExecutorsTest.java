package io.tidemark.member.concurrent;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.common.concurrent.OnDemandTimer;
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

/**
 * Tests that errors thrown on any member executor reach the error handler and that exceptions are
 * logged.
 */
class MemberExecutorsTest {
  private final BlockingQueue<Error> errors = new LinkedBlockingQueue<>();
  private final MemberExecutors executors = new MemberExecutors("t", errors::add);

  @AfterEach
  void close() {
    executors.close();
  }

  @Test
  void reportsErrorsFromEveryExecutor() throws InterruptedException {
    Error error = new OutOfMemoryError("on purpose");
    Runnable failing =
        () -> {
          throw error;
        };
    List<Runnable> submissions = new ArrayList<>(oneOffSubmissions(failing));
    submissions.add(() -> executors.schedulePeriodic(1, failing));
    submissions.add(() -> MemberExecutors.schedulePeriodic(executors.prober, 1, failing));
    submissions.add(new OnDemandTimer(executors.lease, Duration.ofMillis(1), failing)::arm);
    for (Runnable submission : submissions) {
      submission.run();
      assertEquals(error, errors.poll(5, TimeUnit.SECONDS));
    }
    assertEquals(0, errors.size());
  }

  private List<Runnable> oneOffSubmissions(Runnable task) {
    return List.of(
        () -> executors.lease.execute(task),
        () -> {
          var unused = executors.lease.schedule(task, 1, TimeUnit.NANOSECONDS);
        },
        () -> executors.schedule(Duration.ofMillis(1), task),
        () -> executors.timer.execute(task),
        () -> executors.hash.execute(task),
        () -> executors.background.execute(task),
        () -> executors.completion.execute(task));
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
    assertEquals(0, errors.size());
  }

  @Test
  void onDemandTimerRunsAgainAfterException() throws InterruptedException {
    CountDownLatch runs = new CountDownLatch(3);
    Runnable failing =
        () -> {
          runs.countDown();
          throw new IllegalStateException("on purpose");
        };
    new OnDemandTimer(executors.timer, Duration.ofMillis(1), failing).arm();
    assertEquals(true, runs.await(5, TimeUnit.SECONDS));
    assertEquals(0, errors.size());
  }

  @Test
  void periodicTaskSurvivesException() throws InterruptedException {
    CountDownLatch runs = new CountDownLatch(3);
    executors.schedulePeriodic(
        1,
        () -> {
          runs.countDown();
          throw new IllegalStateException("on purpose");
        });
    assertEquals(true, runs.await(5, TimeUnit.SECONDS));
    assertEquals(0, errors.size());
  }
}
