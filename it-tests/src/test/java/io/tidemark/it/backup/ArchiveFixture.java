package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveObject;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.history.KvHashCursor;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads the archive of a test cluster with {@code tidemarkctl backup}, in the test's JVM.
 *
 * @param scratch a directory for restored data
 */
public record ArchiveFixture(String url, Path keyFile, Path scratch) {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** A range of restorable revisions. */
  record Range(String timeline, long from, long to) {}

  /** A store's state as HashKV reports it. */
  record Hash(long revision, long compactRevision, int hash) {
    static Hash of(HashKVResponse response) {
      return new Hash(
          response.getHashRevision(), response.getCompactRevision(), response.getHash());
    }
  }

  /** Creates a key file for an archive. */
  public static ArchiveFixture create(String url, Path scratch) throws IOException {
    return new ArchiveFixture(
        url,
        Files.writeString(scratch.resolve("key"), "0123456789abcdef0123456789abcdef\n"),
        scratch);
  }

  public String[] memberFlags() {
    return new String[] {"--backup-url=" + url, "--backup-key-file=" + keyFile};
  }

  public Result run(String command, String... arguments) {
    return TidemarkctlRunner.of("backup", command, url, "--key-file=" + keyFile)
        .with(arguments)
        .run();
  }

  /** Returns the restorable ranges, or none if the archive is empty or unreachable. */
  List<Range> ranges() {
    Result list = run("list", "--names-only", "-w", "json");
    List<Range> ranges = new ArrayList<>();
    if (list.exitCode() == 0) {
      for (JsonElement element : JsonParser.parseString(list.out()).getAsJsonArray()) {
        JsonObject range = element.getAsJsonObject();
        ranges.add(
            new Range(
                range.get("timeline").getAsString(),
                range.get("from_revision").getAsLong(),
                range.get("to_revision").getAsLong()));
      }
    }
    return ranges;
  }

  /** Lists the segments of the only timeline. */
  List<ArchiveObject> segments() {
    try (Archive archive = Archive.open(url, keyFile)) {
      return archive.catalog(null, "--timeline").segments().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until the newest range reaches a revision. */
  public void awaitRevision(long revision) {
    awaitRevision(revision, TIMEOUT);
  }

  void awaitRevision(long revision, Duration timeout) {
    Await.until(
        "revision " + revision + " in the archive",
        timeout,
        () -> {
          List<Range> ranges = ranges();
          return !ranges.isEmpty() && ranges.get(ranges.size() - 1).to() >= revision;
        });
  }

  /** Restores a data directory, and returns the hash of its store. */
  Hash restoreAndHash(String... arguments) {
    Path dataDir = scratch.resolve("restored");
    Result result =
        run(
            "restore",
            Stream.concat(
                    Stream.of("--data-dir=" + dataDir, "--bump-revision=0"), Stream.of(arguments))
                .toArray(String[]::new));
    assertEquals(0, result.exitCode(), result::describe);
    try (MvccStore store =
            MvccStore.open(
                dataDir
                    .resolve("member/kv")
                    .resolve(Files.readString(dataDir.resolve("member/kv/CURRENT")).strip()),
                MvccLimits.defaults());
        ReadView view = store.view();
        KvHashCursor cursor = view.visibleKeysHashCursor(0)) {
      assertTrue(cursor.advance(Integer.MAX_VALUE));
      KvHash hash = cursor.result();
      return new Hash(hash.revision(), hash.compactRevision(), hash.hash());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      Directories.deleteRecursively(dataDir);
    }
  }
}
