package io.tidemark.backup.storage;

import io.tidemark.common.io.DurableFiles;
import java.io.File;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * An object store in a directory, which members may share through a network file system. An object
 * is written to a file in a hidden directory, fsynced and renamed.
 */
final class DirectoryObjectStore implements ObjectStore {
  private static final String UPLOADS = ".uploads";

  /** A temporary file that has not changed for this long was left by a crash. */
  private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

  private final Path root;

  DirectoryObjectStore(Path root) {
    this.root = root.toAbsolutePath();
  }

  @Override
  public void put(String name, Content content) throws IOException {
    Path file = root.resolve(name);
    Path directory = Objects.requireNonNull(file.getParent());
    if (!Files.isDirectory(directory)) {
      DurableFiles.createDirectories(directory);
    }
    // The file is readable only by the owner.
    Path temporary = Files.createTempFile(Files.createDirectories(root.resolve(UPLOADS)), "", "");
    try {
      deleteAbandoned(temporary);
      try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
        content.writeTo(
            new FilterOutputStream(Channels.newOutputStream(channel)) {
              @Override
              public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
              }

              @Override
              public void close() {}
            });
        channel.force(true);
      }
      DurableFiles.move(temporary, file);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Compares with the time of a new file, because only the file system's own clock matters. */
  private void deleteAbandoned(Path newFile) throws IOException {
    long limit = Files.getLastModifiedTime(newFile).toMillis() - ABANDONED_AFTER.toMillis();
    try (Stream<Path> files = Files.list(root.resolve(UPLOADS))) {
      files.map(Path::toFile).filter(file -> file.lastModified() < limit).forEach(File::delete);
    }
  }

  /** Deleting objects leaves their directories, whereas an empty mount point has none. */
  @Override
  public void requireMounted(String prefix) throws IOException {
    if (!Files.isDirectory(root.resolve(prefix))) {
      throw new IOException(
          ("the archive in %s has vanished or cannot be read. Mount its file system, or create the"
                  + " directory %s to start a new archive there")
              .formatted(root, root.resolve(prefix)));
    }
  }

  @Override
  public InputStream get(String name) throws IOException {
    return Files.newInputStream(root.resolve(name));
  }

  @Override
  public List<Item> list(String prefix, String startAfter, int limit) throws IOException {
    TreeMap<String, Item> first = new TreeMap<>();
    collect(prefix, startAfter, limit, first);
    return List.copyOf(first.values());
  }

  /** Reads the attributes only of files that can be listed, because a directory may have many. */
  private void collect(String prefix, String startAfter, int limit, TreeMap<String, Item> first)
      throws IOException {
    // With startAfter itself and one name beyond the limit, a directory of files is read once.
    long batch = limit + 2L;
    NavigableSet<String> names = firstNames(prefix, startAfter, "", batch);
    while (!names.isEmpty()) {
      for (String name : names) {
        if (first.size() == limit && name.compareTo(first.lastKey()) > 0) {
          return;
        }
        try {
          BasicFileAttributes attributes =
              Files.readAttributes(root.resolve(name), BasicFileAttributes.class);
          if (attributes.isDirectory()) {
            collect(name + "/", startAfter, limit, first);
          } else if (name.compareTo(startAfter) > 0) {
            first.put(
                name, new Item(name, attributes.size(), attributes.lastModifiedTime().toString()));
          }
        } catch (NoSuchFileException deleted) {
          continue;
        }
        if (first.size() > limit) {
          first.pollLastEntry();
        }
      }
      if (names.size() < batch) {
        return;
      }
      names = firstNames(prefix, startAfter, names.last(), batch);
    }
  }

  /** Returns the first entries after {@code previous} that can be or contain a listed object. */
  private NavigableSet<String> firstNames(
      String prefix, String startAfter, String previous, long limit) throws IOException {
    NavigableSet<String> names = new TreeSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(root.resolve(prefix))) {
      for (Path file : files) {
        String name = prefix + file.getFileName();
        if ((name.compareTo(startAfter) > 0 || startAfter.startsWith(name))
            && name.compareTo(previous) > 0
            && (names.size() < limit || name.compareTo(names.last()) < 0)) {
          names.add(name);
          if (names.size() > limit) {
            names.pollLast();
          }
        }
      }
    } catch (NoSuchFileException e) {
      // No object has this prefix.
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return names;
  }

  @Override
  public void delete(String name) throws IOException {
    Path file = root.resolve(name);
    if (Files.deleteIfExists(file)) {
      // Retention deletes in an order that keeps the archive restorable.
      DurableFiles.fsyncDirectory(file.resolveSibling("."));
    }
  }

  @Override
  public void close() {}
}
