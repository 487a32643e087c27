package io.tidemark.backup.storage;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/**
 * A flat store of immutable objects, such as a directory or an S3 bucket. Names are ASCII, are
 * relative to the store's URL, and use {@code /} as a separator.
 *
 * <p>Implementations are thread-safe. All methods block, for a bounded time for each request, and
 * can be interrupted. The message of an {@link IOException} is suitable for the user, and contains
 * no credentials.
 */
public interface ObjectStore extends Closeable {
  /** Opens the stores of one URL scheme. Implementations are found with {@link ServiceLoader}. */
  interface Provider {
    String scheme();

    /**
     * Opens a store, without contacting it.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    ObjectStore open(URI url);
  }

  /** Writes the contents of an object. */
  @FunctionalInterface
  interface Content {
    /** Writes to a stream that the store owns. Closing that stream has no effect. */
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * A listed object.
   *
   * @param size in bytes
   * @param version an opaque value that changes when the object gets other contents
   */
  record Item(String name, long size, String version) {}

  /**
   * Opens the store at a URL such as {@code s3://bucket/prefix}, or a directory. Does not contact
   * it.
   *
   * @throws IllegalArgumentException if the URL is invalid, or no module on the class path supports
   *     its scheme
   */
  static ObjectStore open(String location) {
    if (!location.contains("://")) {
      return new DirectoryObjectStore(Path.of(location));
    }
    URI url = URI.create(location);
    if ("file".equals(url.getScheme())) {
      return new DirectoryObjectStore(Path.of(url));
    }
    for (Provider provider :
        ServiceLoader.load(Provider.class, ObjectStore.class.getClassLoader())) {
      if (provider.scheme().equals(url.getScheme())) {
        return provider.open(url);
      }
    }
    throw new IllegalArgumentException(
        "unsupported scheme \""
            + url.getScheme()
            + "\"; use a directory, or s3://BUCKET/PREFIX, for which an embedded member needs the artifact tidemark-backup-s3");
  }

  /** Returns a form of a valid location that is the same for all usual spellings of it. */
  static String normalize(String location) {
    return location.contains("://") && !location.startsWith("file:")
        ? location.replaceFirst("/*(\\?.*)?$", "")
        : (location.startsWith("file://") ? Path.of(URI.create(location)) : Path.of(location))
            .toAbsolutePath()
            .normalize()
            .toString();
  }

  /**
   * Creates or replaces an object, using a bounded amount of memory. The object is durable on
   * return. It never becomes visible in part, but may exist after a failure.
   *
   * @param content called once
   */
  void put(String name, Content content) throws IOException;

  /**
   * Checks that a store which has had objects under a prefix is still the same one. A store that
   * cannot be replaced unnoticed, such as a bucket, has nothing to check.
   *
   * @param prefix ends with {@code /}
   * @throws IOException with the remedy, if it is not
   */
  default void requireMounted(String prefix) throws IOException {}

  /** Opens an object for reading. */
  InputStream get(String name) throws IOException;

  /**
   * Lists objects in ascending order of their names. Some S3 servers list the folder {@code a/}
   * before {@code a.2/}, and apply the same order to {@code startAfter}.
   *
   * @param prefix the start of the names; ends with {@code /}
   * @param startAfter only greater names are listed; empty for all
   * @param limit the maximum number of objects; fewer are returned only if there are no more
   */
  List<Item> list(String prefix, String startAfter, int limit) throws IOException;

  /** Deletes an object, if it exists. */
  void delete(String name) throws IOException;
}
