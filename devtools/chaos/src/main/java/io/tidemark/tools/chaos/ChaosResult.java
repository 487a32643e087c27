package io.tidemark.tools.chaos;

import com.google.errorprone.annotations.FormatMethod;
import com.google.gson.GsonBuilder;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.checker.RecordingChecker;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvResult;
import io.tidemark.tools.chaos.load.BackupRecord;
import io.tidemark.tools.chaos.load.MemberChangeRecord;
import io.tidemark.tools.chaos.load.MetricsPoller.Sample;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** A chaos run with the violations that the checkers found in it, and its reports. */
public record ChaosResult(RunRecording recording, List<Violation> violations) {
  /**
   * A snapshot that a running member installed, as its metrics showed it.
   *
   * @param unsynced the most watchers that were unsynced at once
   * @param syncedNanos the time at which none was unsynced any more
   */
  record Restore(int member, long nanos, long unsynced, long syncedNanos) {
    String effect() {
      return unsynced == 0
          ? "its watchers were synced at the next scrape"
          : format(
              "%d or more watchers became unsynced, and were synced again after %s",
              unsynced, seconds(syncedNanos - nanos));
    }
  }

  /** Runs all checkers on a recording. */
  public static ChaosResult of(RunRecording recording) {
    return new ChaosResult(recording, RecordingChecker.check(recording));
  }

  /** Returns whether nothing was violated, and every fault took effect and was recovered from. */
  public boolean passed() {
    return violations.isEmpty() && failedFaults() == 0;
  }

  private long failedFaults() {
    return recording.faults().stream().filter(f -> !f.isEffective() || f.readyNanos() == 0).count();
  }

  /** Returns the acknowledged writes in the order of their responses. */
  public List<KvOperation> writes() {
    return recording.operations().stream()
        .filter(o -> o.result().success().filter(KvResult.Success::changed).isPresent())
        .sorted(Comparator.comparingLong(KvOperation::endNanos))
        .toList();
  }

  /** Returns the longest time without an acknowledged write between a fault and its recovery. */
  static long outageNanos(FaultRecord fault, List<KvOperation> writes) {
    long end = Math.max(fault.readyNanos(), fault.healedNanos());
    long last = fault.startNanos();
    long longest = 0;
    for (KvOperation write : writes) {
      if (write.endNanos() > last && write.endNanos() < end) {
        longest = Math.max(longest, write.endNanos() - last);
        last = write.endNanos();
      }
    }
    return Math.max(longest, end - last);
  }

  List<Sample> samples(int member) {
    return recording.samples().stream().filter(sample -> sample.member() == member).toList();
  }

  /** Returns the snapshots that a member installed while it had watchers. */
  List<Restore> restores(int member) {
    List<Restore> restores = new ArrayList<>();
    List<Sample> samples = samples(member);
    for (int i = 1; i < samples.size(); i++) {
      Sample before = samples.get(i - 1);
      if (samples.get(i).installs() > before.installs()
          && before.synced() + before.unsynced() > 0) {
        long unsynced = 0;
        int end = i;
        for (; end < samples.size() - 1 && samples.get(end).unsynced() > 0; end++) {
          unsynced = Math.max(unsynced, samples.get(end).unsynced());
        }
        restores.add(
            new Restore(member, samples.get(i).nanos(), unsynced, samples.get(end).nanos()));
      }
    }
    return restores;
  }

  /** Returns what happened and what was checked. The last line starts with PASSED or FAILED. */
  public String summary() {
    List<String> lines = new ArrayList<>();
    List<KvOperation> writes = writes();
    for (FaultRecord fault : recording.faults()) {
      lines.add(
          format(
              "Writes stopped for %s when %s.",
              seconds(outageNanos(fault, writes)), fault.action()));
    }
    for (int member = 0; member < recording.members(); member++) {
      restores(member)
          .forEach(r -> lines.add(format("m%d restored a snapshot: %s.", r.member(), r.effect())));
    }
    lines.add(checks(writes.size()));
    violations.stream().limit(10).forEach(violation -> lines.add(violation.toString()));
    lines.add(
        passed()
            ? format(
                "PASSED: every check held, and the cluster recovered from every fault (seed %d).",
                recording.seed())
            : format(
                "FAILED: the checks found %d violations, and %d faults had no effect or no recovery (seed %d).",
                violations.size(), failedFaults(), recording.seed()));
    return String.join("\n", lines);
  }

  private String checks(int writes) {
    return format(
        """

        The run checked that:
        - %,d responses fit one linearizable history, and none of the %,d acknowledged writes was lost;
        - %,d watchers received each of their events once and in order;
        - a lock that was acquired %,d times never had two holders;
        - %,d leases expired neither early nor late;
        - %,d backups and %,d membership changes matched the cluster's state;
        - all %d members ended with the same keys, leases and member list.
        """,
        recording.operations().stream().filter(o -> o.result().success().isPresent()).count(),
        writes,
        recording.watchRecordings().stream()
            .flatMap(watch -> watch.responses().stream())
            .filter(response -> response.getCreated())
            .count(),
        recording.lockHolds().size(),
        recording.leases().size(),
        recording.backups().stream().filter(BackupRecord::isComplete).count(),
        recording.memberChanges().stream().filter(MemberChangeRecord::isAcknowledgedChange).count(),
        recording.members());
  }

  /** Writes {@code result.json} and the picture {@code run.svg} into an existing directory. */
  public void writeTo(Path directory) throws IOException {
    List<KvOperation> writes = writes();
    Map<String, Object> json = new TreeMap<>();
    json.put("passed", passed());
    json.put("seed", recording.seed());
    json.put(
        "faults",
        recording.faults().stream()
            .map(f ->
                new TreeMap<>(
                    Map.of(
                        "kind",
                        f.scheduled().kind().flagName(),
                        "members",
                        f.members(),
                        "evidence",
                        f.evidence(),
                        "failoverMillis",
                        f.failoverMillis(),
                        "recoveryMillis",
                        f.recoveryMillis(),
                        "writeOutageMillis",
                        outageNanos(f, writes) / 1_000_000)))
            .toList());
    json.put(
        "violations",
        violations.stream()
            .map(v ->
                new TreeMap<>(
                    Map.of(
                        "kind",
                        v.kind(),
                        "detail",
                        v.detail(),
                        "key",
                        v.key(),
                        "revision",
                        v.revision(),
                        "excerpt",
                        ViolationExcerpt.of(recording, v))))
            .toList());
    Files.writeString(
        directory.resolve("result.json"),
        new GsonBuilder().setPrettyPrinting().create().toJson(json) + "\n");
    Files.writeString(directory.resolve("run.svg"), TimelineSvg.of(this));
  }

  static String seconds(long nanos) {
    return format("%.2f s", nanos / 1e9);
  }

  @FormatMethod
  static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
