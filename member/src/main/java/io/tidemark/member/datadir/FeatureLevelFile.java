package io.tidemark.member.datadir;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Records the highest feature level that a member has applied. The store has the level too, but an
 * older build must reject the data directory before it opens any file whose format it may not know.
 * The file is absent at level 1. Every release must be able to read it, so its format never
 * changes.
 *
 * <p>{@link #update} must be called by one thread at a time.
 */
public final class FeatureLevelFile {
  private static final String FILE_NAME = "feature-level";
  private static final Pattern CONTENT = Pattern.compile("(\\d{1,9}) (\\S+)\\R.*", Pattern.DOTALL);

  private final Path file;
  private int level;

  private FeatureLevelFile(Path file, int level) {
    this.file = file;
    this.level = level;
  }

  /**
   * Reads the file in a {@code member} directory, and changes nothing.
   *
   * @throws IOException if this build does not support the level, or the file is corrupt
   */
  public static FeatureLevelFile open(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    if (!Files.exists(file)) {
      return new FeatureLevelFile(file, 1);
    }
    Matcher content = CONTENT.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
    if (!content.matches()) {
      throw new IOException(
          file
              + " contains no feature level; delete it, and the member recreates it from the store");
    }
    int level = Integer.parseInt(content.group(1));
    requireSupported("use the data directory " + directory.getParent(), level, content.group(2));
    return new FeatureLevelFile(file, level);
  }

  /**
   * Fails unless this build supports the level of a {@code member} directory. The first step in
   * using one.
   */
  public static void requireSupported(Path directory) throws IOException {
    open(directory);
  }

  /**
   * Fails if this build does not support a level.
   *
   * @param action what the member is about to do, for the error message
   */
  public static void requireSupported(String action, int level, String release) throws IOException {
    try {
      SupportedLevels.OF_PROCESS.require(level, release);
    } catch (IllegalStateException e) {
      throw new IOException(
          "Tidemark %s cannot %s, and has changed nothing: %s"
              .formatted(TidemarkVersion.TIDEMARK, action, e.getMessage()),
          e);
    }
  }

  /**
   * Records a level, unless it or a higher one is recorded already. The store can be at a lower
   * level than the file while the log is replayed after a crash. Blocks on an fsync only if the
   * level has risen.
   */
  public void update(FeatureLevel applied) {
    if (applied.number() <= level) {
      return;
    }
    try {
      DurableFiles.writeAtomically(file, applied.number() + " " + applied.release() + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    level = applied.number();
  }
}
