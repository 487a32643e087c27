package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.member.config.DirectoryIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Stores the {@link DirectoryIdentity} in the data directory. A directory of release 0.1.0 has no
 * such file. The ancestors have a file of their own, so that release 0.2.0 can read the rest.
 *
 * <p>{@link #update} must be called by one thread at a time; the other methods are thread-safe.
 */
public final class TimelineFile {
  public static final String FILE_NAME = "timeline";
  private static final String ANCESTORS_FILE_NAME = "ancestors";
  private static final String VERSION = "1";

  private final Path directory;
  private volatile DirectoryIdentity identity;

  private TimelineFile(Path directory, DirectoryIdentity identity) {
    this.directory = directory;
    this.identity = identity;
  }

  /** Reads the file of a {@code member} directory that has an identity file. */
  public static TimelineFile open(Path directory, long clusterId) throws IOException {
    return new TimelineFile(
        directory, read(directory).orElse(DirectoryIdentity.ofFirstRelease(clusterId)));
  }

  /** Returns the stored identity, or empty if there is no file. */
  public static Optional<DirectoryIdentity> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    if (Files.notExists(file)) {
      return Optional.empty();
    }
    List<String> lines = TextFiles.readLines(file);
    String[] fields = lines.get(0).split(" ", -1);
    if (fields.length != 5 || !fields[0].equals(VERSION)) {
      throw new IOException(file + " has an unsupported format version");
    }
    try {
      Map<Long, Long> initial = new TreeMap<>();
      Map<Long, Long> admitted = new TreeMap<>();
      for (String line : lines.subList(1, lines.size())) {
        String[] ids = line.split(" ", -1);
        (ids[0].equals("initial") ? initial : admitted).put(parseId(ids[1]), parseId(ids[2]));
      }
      return Optional.of(
          new DirectoryIdentity(
              parseId(fields[1]),
              parseId(fields[2]),
              fields[3],
              fields[4],
              readAncestors(directory, fields[3]),
              initial,
              admitted));
    } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
      throw new IOException(file + " contains an invalid ID", e);
    }
  }

  private static Map<String, Long> readAncestors(Path directory, String timeline)
      throws IOException {
    Path file = directory.resolve(ANCESTORS_FILE_NAME);
    Map<String, Long> ancestors = new LinkedHashMap<>();
    try {
      for (String line : Files.notExists(file) ? List.<String>of() : TextFiles.readLines(file)) {
        String[] fields = line.split(" ", -1);
        ancestors.put(fields[0], parseId(fields[1]));
      }
    } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
      throw new IOException(file + " contains an invalid ID", e);
    }
    // After a crash between the writes of the two files, the member has not left its timeline.
    ancestors.remove(timeline);
    return ancestors;
  }

  private static long parseId(String text) {
    return Long.parseUnsignedLong(text, 16);
  }

  /** Stores an identity atomically and durably. */
  public static void write(Path directory, DirectoryIdentity identity) throws IOException {
    StringBuilder ancestors = new StringBuilder();
    identity.ancestors().forEach((left, by) -> ancestors.append("%s %x\n".formatted(left, by)));
    if (ancestors.isEmpty()) {
      Files.deleteIfExists(directory.resolve(ANCESTORS_FILE_NAME));
    } else {
      DurableFiles.writeAtomically(directory.resolve(ANCESTORS_FILE_NAME), ancestors.toString());
    }
    StringBuilder text =
        new StringBuilder(
            "%s %x %x %s %s\n"
                .formatted(
                    VERSION,
                    identity.id(),
                    identity.origin(),
                    identity.timeline(),
                    identity.parent()));
    identity
        .initialDirectories()
        .forEach((member, id) -> text.append("initial %x %x\n".formatted(member, id)));
    identity
        .admittedDirectories()
        .forEach((member, id) -> text.append("admitted %x %x\n".formatted(member, id)));
    DurableFiles.writeAtomically(directory.resolve(FILE_NAME), text.toString());
  }

  public DirectoryIdentity identity() {
    return identity;
  }

  /** Returns the ID of the timeline, or an empty string if there is none yet. */
  public String timeline() {
    return identity.timeline();
  }

  /** Stores another identity, which takes effect once it is durable. Blocks. */
  public void update(DirectoryIdentity changed) throws IOException {
    write(directory, changed);
    identity = changed;
  }
}
