package io.tidemark.tools.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Inspects the data directory of a running or stopped member. Read-only; files that are moved or
 * deleted during a scan are treated as absent.
 */
public final class DataDirInspector {
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
  private static final Pattern SNAPSHOT = Pattern.compile("checkpoint-\\d+_(\\d+)(-\\p{XDigit}+)?");

  private final Path member;
  private final Path raftDir;
  private final Path storesDir;

  private DataDirInspector(Path member) {
    this.member = member;
    this.raftDir = member.resolve("raft");
    this.storesDir = member.resolve("kv");
  }

  /** Returns an inspector for the data directory of one member. */
  public static DataDirInspector of(ProcessCluster cluster, int member) {
    return new DataDirInspector(cluster.member(member).spec().dataDir().resolve("member"));
  }

  /**
   * Returns N of the RocksDB directory {@code kv/store-N} that is in use. It changes only when the
   * member installs a snapshot.
   */
  public int currentStoreNumber() {
    try {
      return storeNumber(Files.readString(storesDir.resolve("CURRENT"), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the highest N among the RocksDB directories {@code kv/store-N}, including an incomplete
   * one, or 0 if there is none.
   */
  public int highestStoreNumber() {
    return names(storesDir).stream()
        .filter(name -> name.startsWith("store-"))
        .mapToInt(DataDirInspector::storeNumber)
        .max()
        .orElse(0);
  }

  /**
   * Returns the first index in the Raft log segments; older entries are covered only by a snapshot.
   */
  public long firstLogIndex() {
    try (Stream<Path> files = Files.walk(raftDir)) {
      return files
          .map(file -> SEGMENT.matcher(file.getFileName().toString()))
          .filter(Matcher::matches)
          .mapToLong(segment -> Long.parseLong(segment.group(1)))
          .min()
          .orElseThrow();
    } catch (IOException | UncheckedIOException e) {
      return 0;
    }
  }

  /** Returns whether files of an incoming snapshot are present. */
  public boolean isReceivingSnapshot() {
    return names(raftDir).stream()
        .anyMatch(group -> !names(raftDir.resolve(group + "/tmp")).isEmpty());
  }

  /**
   * Returns the index of the latest complete snapshot, local or received, or 0 if there is none.
   */
  public long latestSnapshotIndex() {
    return names(raftDir).stream()
        .flatMap(group -> names(raftDir.resolve(group + "/sm")).stream())
        .map(SNAPSHOT::matcher)
        .filter(Matcher::matches)
        .mapToLong(snapshot -> Long.parseLong(snapshot.group(1)))
        .max()
        .orElse(0);
  }

  /** Returns the total size of all files, counting each hard link separately. */
  public long sizeBytes() {
    return sum(BasicFileAttributes::size);
  }

  /** Returns the number of the member's files. Each hard link counts. */
  public long fileCount() {
    return sum(file -> 1);
  }

  private long sum(ToLongFunction<BasicFileAttributes> quantity) {
    long[] total = new long[1];
    try {
      Files.walkFileTree(
          member,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              total[0] += quantity.applyAsLong(attributes);
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return total[0];
  }

  private static int storeNumber(String name) {
    return Integer.parseInt(name.trim().substring(name.indexOf('-') + 1));
  }

  private static List<String> names(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of();
    }
  }
}
