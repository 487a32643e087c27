package io.tidemark.backup.storage;

import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.File;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/**
 * An object store in a directory, which members may share through a network file system. An object
 * is written to a hidden file, fsynced and renamed.
 */
final class DirectoryObjectStore implements ObjectStore {
  private static final String TEMPORARY_PREFIX = ".upload-";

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
    Path temporary =
        Files.createTempFile(directory, TEMPORARY_PREFIX, ""); // readable only by the owner
    try {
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

  @Override
  public InputStream get(String name) throws IOException {
    return Files.newInputStream(root.resolve(name));
  }

  @Override
  public List<Item> list(String prefix, String startAfter, int limit) throws IOException {
    TreeMap<String, Item> first = new TreeMap<>();
    Files.walkFileTree(
        root.resolve(prefix),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            String name = root.relativize(file).toString().replace(File.separatorChar, '/');
            if (file.getFileName().toString().startsWith(TEMPORARY_PREFIX)) {
              if (attributes
                  .lastModifiedTime()
                  .toInstant()
                  .isBefore(Instant.now().minus(ABANDONED_AFTER))) {
                file.toFile().delete(); // fails harmlessly for a reader without write permission
              }
            } else if (name.compareTo(startAfter) > 0) {
              first.put(name, new Item(name, attributes.size()));
              if (first.size() > limit) {
                first.pollLastEntry();
              }
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE; // no object has this prefix, or one was just deleted
            }
            throw e;
          }
        });
    return List.copyOf(first.values());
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
