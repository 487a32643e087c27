package io.tidemark.it.mirror;

import com.google.protobuf.ByteString;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** A directory tree on disk that a test modifies. Not thread-safe. */
final class FileTree {
  /** Keeps each file below the request size limit. */
  private static final long MAX_FILE_BYTES = 1 << 20;

  private final Path root;

  FileTree(Path root) {
    this.root = root;
  }

  /** Copies this project's {@code src/main} directories to {@code target}. */
  static FileTree ofProjectSources(Path target) {
    Path project = Product.repositoryRoot();
    FileTree tree = new FileTree(target);
    try (Stream<Path> modules = Files.list(project)) {
      for (Path source : modules.map(module -> module.resolve("src/main")).sorted().toList()) {
        if (Files.isDirectory(source)) {
          tree.copy(project, source);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return tree;
  }

  private void copy(Path project, Path source) throws IOException {
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        write(project.relativize(file).toString(), ByteString.copyFrom(Files.readAllBytes(file)));
      }
    }
  }

  /**
   * Adds the world-readable files under {@code source}, skipping symbolic links and files over 1
   * MiB.
   */
  void addDirectory(String name, Path source) {
    try {
      Files.walkFileTree(
          source,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                throws IOException {
              if (attributes.isRegularFile()
                  && attributes.size() <= MAX_FILE_BYTES
                  && isWorldReadable(file)) {
                ByteString content = ByteString.copyFrom(Files.readAllBytes(file));
                write(name + "/" + source.relativize(file), content);
              }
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
  }

  private static boolean isWorldReadable(Path file) throws IOException {
    return Files.isReadable(file)
        && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
  }

  /** Adds the ZIP entries whose names start with {@code prefix}. */
  void addArchive(String name, Path archive, String prefix) {
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (!entry.isDirectory() && entry.getName().startsWith(prefix)) {
          try (InputStream content = zip.getInputStream(entry)) {
            write(name + "/" + entry.getName(), ByteString.readFrom(content));
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the sorted file paths, relative to the root. */
  List<String> names() {
    try (Stream<Path> paths = Files.walk(root)) {
      return paths
          .filter(Files::isRegularFile)
          .map(file -> root.relativize(file).toString())
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the file contents, keyed by path relative to the root. */
  Map<String, ByteString> files() {
    Map<String, ByteString> files = new TreeMap<>();
    try {
      for (String name : names()) {
        files.put(name, ByteString.copyFrom(Files.readAllBytes(root.resolve(name))));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }

  void write(String name, ByteString content) {
    try {
      Path file = root.resolve(name);
      Files.createDirectories(file.getParent());
      Files.write(file, content.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void append(String name, String line) {
    try {
      Files.write(
          root.resolve(name), line.getBytes(StandardCharsets.UTF_8), StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void rename(String from, String to) {
    try {
      Files.createDirectories(root.resolve(to).getParent());
      Files.move(root.resolve(from), root.resolve(to));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void delete(String name) {
    try {
      Files.delete(root.resolve(name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
