package io.tidemark.it.nemesis;

import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.MemberProcess;
import io.tidemark.it.process.TimeoutScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Files of a member that was killed are damaged, or some are gone. It has to refuse to start and to
 * say what to do; then the files are put back. A torn end of the log it has to mend by itself.
 */
final class FileFault implements Fault {
  private static final Duration EXIT_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(60));

  /** What is done to the files. */
  private enum Damage {
    MISSING,
    CORRUPT,
    TORN
  }

  private final ProcessCluster cluster;
  private final int target;
  private final Random random;
  private final Damage damage;
  private String description = "";
  private int exitCode = -1;
  private Path damaged = Path.of("");
  private byte[] original = {};

  private FileFault(ProcessCluster cluster, int target, Random random, Damage damage) {
    this.cluster = cluster;
    this.target = target;
    this.random = random;
    this.damage = damage;
  }

  static Fault missing(ProcessCluster cluster, int target, Random random) {
    return new FileFault(cluster, target, random, Damage.MISSING);
  }

  static Fault corrupt(ProcessCluster cluster, int target, Random random) {
    return new FileFault(cluster, target, random, Damage.CORRUPT);
  }

  static Fault torn(ProcessCluster cluster, int target, Random random) {
    return new FileFault(cluster, target, random, Damage.TORN);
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
        // Neither end of the log proves a gap: it may have been purged there, or not written.
        if (closed.size() > 2) {
          candidates.addAll(closed.subList(1, closed.size() - 1));
        }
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
  public Set<Integer> targets() {
    return Set.of(target);
  }

  @Override
  public boolean forcesElection() {
    return true;
  }

  @Override
  public String evidence() {
    if (damage == Damage.TORN) {
      return "torn: " + description;
    }
    String output = cluster.member(target).recentOutput();
    boolean reported =
        output.contains("nothing was changed") && output.contains("put the very same files");
    return exitCode == 1 && reported ? "refused to start, said what to do: " + description : "";
  }

  @Override
  public void heal() {
    cluster.member(target).start();
  }

  @Override
  public String evidenceAfterRecovery(String evidence) {
    boolean repaired = cluster.member(target).recentOutput().contains("repairing a torn write");
    return damage != Damage.TORN || repaired ? evidence : "";
  }
}
