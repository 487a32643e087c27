package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Kills a member and corrupts or deletes one of its files. The member must fail to start with an
 * error that names the remedy; the file is then restored. A torn write at the end of the Raft log
 * is the exception: the member must repair it on startup.
 */
final class FileFault extends MemberFault {
  private static final Duration EXIT_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(60));

  /** The kind of damage to inflict. */
  enum Damage {
    MISSING,
    CORRUPT,
    TORN
  }

  private final Random random;
  private final Damage damage;
  private String description = "";
  private int exitCode = -1;
  private Path damaged = Path.of("");
  private byte[] original = {};

  FileFault(ProcessCluster cluster, int target, Random random, Damage damage) {
    super(cluster, target, /* forcesElection= */ true);
    this.random = random;
    this.damage = damage;
  }

  @Override
  public void inject() {
    MemberProcess process = cluster.member(target);
    process.kill();
    Path dataDir = process.spec().dataDir();
    RaftLogFiles log = new RaftLogFiles(dataDir);
    try {
      damaged = chooseFile(dataDir, log);
      original = Files.readAllBytes(damaged);
      description = damaged.getFileName().toString();
      switch (damage) {
        case MISSING -> Files.delete(damaged);
        case CORRUPT -> corrupt();
        case TORN -> RaftLogFiles.appendTornRecord(damaged);
      }
      if (damage != Damage.TORN) {
        process.start();
        exitCode = process.awaitExit(EXIT_TIMEOUT);
        Files.write(damaged, original);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path chooseFile(Path dataDir, RaftLogFiles log) {
    List<Path> closed = log.closedSegments();
    List<Path> candidates = new ArrayList<>();
    switch (damage) {
      case MISSING -> {
        candidates.add(log.metaFile());
        candidates.add(dataDir.resolve("member").resolve("kv").resolve("CURRENT"));
        // No segment is a candidate: if the store has applied it, the member completes the purge
        // that it seems to have begun, and starts.
      }
      case CORRUPT -> {
        candidates.addAll(closed);
        log.openSegment().ifPresent(candidates::add);
      }
      case TORN -> log.openSegment().ifPresent(candidates::add);
    }
    return candidates.get(random.nextInt(candidates.size()));
  }

  private void corrupt() throws IOException {
    byte[] bytes = original.clone();
    int end = RaftLogFiles.endOfRecords(bytes);
    int offset = 16 + random.nextInt(Math.max(1, end - 32));
    bytes[offset] ^= (byte) (1 << random.nextInt(8));
    Files.write(damaged, bytes);
    description += " at byte " + offset;
  }

  @Override
  public String evidence() {
    if (damage == Damage.TORN) {
      return "torn: " + description;
    }
    String output = cluster.member(target).recentOutput();
    boolean reported =
        output.contains("nothing was changed") && output.contains("restore the exact same files");
    return exitCode == 1 && reported
        ? "failed to start and reported the remedy: " + description
        : "";
  }

  @Override
  public String evidenceAfterRecovery(String evidence) {
    boolean repaired = cluster.member(target).recentOutput().contains("repairing a torn write");
    return damage != Damage.TORN || repaired ? evidence : "";
  }
}
