package io.tidemark.member.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.member.config.BackgroundTasksConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests when each revision is compacted; the expected times match etcd's compactor. */
class CompactionScheduleTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** Drives a periodic schedule with a fake clock and ten writes per minute. */
  private static final class ScheduleDriver {
    private final CompactionSchedule schedule;
    private final List<String> compactions = new ArrayList<>();
    private Duration now = Duration.ZERO;
    private boolean isLeader = true;
    private boolean succeeds = true;
    private boolean writes = true;
    private long revision = 1;

    ScheduleDriver(Duration period) {
      this.schedule =
          CompactionSchedule.of(
                  new BackgroundTasksConfig(
                      period, 0, Duration.ZERO, Duration.ZERO, false, null, 0),
                  0,
                  revision)
              .orElseThrow();
    }

    /** Advances the clock, polling the schedule at each poll interval. */
    ScheduleDriver advance(Duration time) {
      Duration until = now.plus(time);
      while (now.compareTo(until) < 0) {
        now = now.plus(schedule.pollInterval());
        revision = writes ? 1 + 10 * now.toMinutes() : revision;
        OptionalLong due = schedule.poll(now.toNanos(), revision, isLeader);
        if (due.isPresent()) {
          compactions.add(now.toMinutes() + "m:" + due.getAsLong());
          if (succeeds) {
            schedule.onCompacted(now.toNanos(), due.getAsLong());
          }
        }
      }
      return this;
    }

    List<String> take() {
      List<String> taken = List.copyOf(compactions);
      compactions.clear();
      return taken;
    }
  }

  @Test
  void noScheduleWithoutRetention() {
    assertEquals(Optional.empty(), CompactionSchedule.of(BackgroundTasksConfig.NONE, 0, 1));
  }

  @Test
  void oneHourRetentionCompactsHourly() {
    ScheduleDriver hour = new ScheduleDriver(Duration.ofHours(1));
    assertEquals(MINUTE.multipliedBy(6), hour.schedule.pollInterval());
    assertEquals(List.of(), hour.advance(MINUTE.multipliedBy(54)).take());
    assertEquals(List.of("60m:1"), hour.advance(MINUTE.multipliedBy(6)).take());
    assertEquals(List.of("120m:541", "180m:1141"), hour.advance(Duration.ofHours(2)).take());
  }

  @Test
  void oneDayRetentionCompactsHourlyAfterFirstDay() {
    ScheduleDriver day = new ScheduleDriver(Duration.ofHours(24));
    assertEquals(MINUTE.multipliedBy(6), day.schedule.pollInterval());
    assertEquals(List.of("1440m:1"), day.advance(Duration.ofHours(24)).take());
    assertEquals(List.of("1500m:541", "1560m:1141"), day.advance(Duration.ofHours(2)).take());
  }

  @Test
  void retentionBelowAnHourCompactsOncePerPeriod() {
    ScheduleDriver half = new ScheduleDriver(MINUTE.multipliedBy(30));
    assertEquals(MINUTE.multipliedBy(3), half.schedule.pollInterval());
    assertEquals(List.of("30m:1", "60m:271"), half.advance(Duration.ofHours(1)).take());
    assertEquals(
        Duration.ofMillis(500), new ScheduleDriver(Duration.ofSeconds(5)).schedule.pollInterval());
    assertEquals(
        Duration.ofMillis(1), new ScheduleDriver(Duration.ofNanos(1)).schedule.pollInterval());
  }

  @Test
  void retriesFailedCompactionAtNextPoll() {
    ScheduleDriver hour = new ScheduleDriver(Duration.ofHours(1));
    hour.succeeds = false;
    assertEquals(List.of("60m:1", "66m:1", "72m:61"), hour.advance(MINUTE.multipliedBy(72)).take());
    hour.succeeds = true;
    assertEquals(List.of("78m:121"), hour.advance(MINUTE.multipliedBy(60)).take());
    assertEquals(List.of("138m:721"), hour.advance(MINUTE.multipliedBy(6)).take());
  }

  @Test
  void newLeaderUsesRevisionsSampledAsFollower() {
    ScheduleDriver follower = new ScheduleDriver(Duration.ofHours(1));
    follower.isLeader = false;
    assertEquals(List.of(), follower.advance(Duration.ofHours(3)).take());
    follower.isLeader = true;
    assertEquals(List.of("186m:1201"), follower.advance(MINUTE.multipliedBy(6)).take());
    follower.isLeader = false;
    assertEquals(List.of(), follower.advance(Duration.ofHours(2)).take());
  }

  @Test
  void aRevisionIsNotCompactedTwice() {
    ScheduleDriver idle = new ScheduleDriver(MINUTE.multipliedBy(30));
    assertEquals(List.of("30m:1"), idle.advance(MINUTE.multipliedBy(30)).take());
    idle.writes = false;
    assertEquals(List.of("60m:271"), idle.advance(MINUTE.multipliedBy(30)).take());
    assertEquals(List.of("90m:301"), idle.advance(MINUTE.multipliedBy(30)).take());
    assertEquals(List.of(), idle.advance(Duration.ofHours(5)).take());
  }

  @Test
  void revisionModeRetainsFixedNumberOfRevisions() {
    CompactionSchedule thousand =
        CompactionSchedule.of(
                new BackgroundTasksConfig(
                    Duration.ZERO, 1000, Duration.ZERO, Duration.ZERO, false, null, 0),
                0,
                1)
            .orElseThrow();
    assertEquals(MINUTE.multipliedBy(5), thousand.pollInterval());
    assertEquals(OptionalLong.empty(), thousand.poll(0, 1000, true));
    assertEquals(OptionalLong.of(1), thousand.poll(0, 1001, true));
    assertEquals(OptionalLong.of(500), thousand.poll(0, 1500, true));
    thousand.onCompacted(0, 500);
    assertEquals(OptionalLong.empty(), thousand.poll(0, 1500, true));
    assertEquals(OptionalLong.empty(), thousand.poll(0, 1501, false));
    assertEquals(OptionalLong.of(501), thousand.poll(0, 1501, true));
  }
}
