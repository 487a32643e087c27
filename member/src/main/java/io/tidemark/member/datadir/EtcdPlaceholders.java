package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * The text files that stand where etcd has its database and its WAL.
 *
 * <p>Start scripts and operators test for {@code member/snap/db} or {@code member/wal}. If they
 * find neither, some delete the directory or remove the member from its cluster. The first file
 * also makes etcd fail on this directory, where it would otherwise bootstrap an empty cluster.
 *
 * <p>Stateless. The methods block on disk I/O.
 */
public final class EtcdPlaceholders {
  /** The paths of the files within the {@code member} directory. */
  private static final List<String> FILES = List.of("snap/db", "wal/README");

  /** Identifies a placeholder, so it must be the same in all releases. */
  private static final String FIRST_LINE = "This file holds no data, and is not a backup.\n";

  private static final String TEXT =
      FIRST_LINE
          + """

          This is the data directory of a Tidemark member, whose data is in member/kv and member/raft.
          member/snap/db and member/wal exist only for scripts that look for etcd's data there.

          To back up a running member:  etcdctl snapshot save FILE
          To back up a stopped member:  tidemarkctl snapshot save --data-dir DIRECTORY FILE
          """;

  private EtcdPlaceholders() {}

  /** Creates the files that a {@code member} directory lacks, atomically and durably. */
  public static void create(Path member) throws IOException {
    for (String name : FILES) {
      Path file = member.resolve(name);
      if (Files.notExists(file)) {
        DurableFiles.createDirectories(file.resolveSibling(""));
        DurableFiles.writeAtomically(file, TEXT);
      }
    }
  }

  /** Returns whether a file is a placeholder or a copy of one, under any name. */
  public static boolean isPlaceholder(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    byte[] expected = FIRST_LINE.getBytes(StandardCharsets.UTF_8);
    try (InputStream in = Files.newInputStream(file)) {
      return Arrays.equals(expected, in.readNBytes(expected.length));
    }
  }

  /** Returns whether a path is that of a temporary file which {@link #create} leaves in a crash. */
  public static boolean isTemporaryFile(Path file) {
    return FILES.stream().anyMatch(name -> file.endsWith(name + ".new"));
  }
}
