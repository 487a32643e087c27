package io.tidemark.it.process;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The etcd binaries that {@code scripts/tools} puts into {@code .tools}; nothing is taken from
 * {@code PATH}. etcd 3.7 is the reference. On a machine without Go it cannot be built, and etcd 3.4
 * is used instead. Thread-safe. A lookup throws {@link IllegalStateException} if the binary is
 * missing.
 */
public final class EtcdBinaries {
  private static final String REFERENCE = "etcd-3.7";
  private static final String LEGACY = "etcd-3.4";

  private EtcdBinaries() {}

  /** Whether etcd 3.7 is installed. */
  public static boolean hasReference() {
    return Files.isExecutable(directory(REFERENCE).resolve("etcd"));
  }

  /** The directory of etcd 3.7 if it is installed, else that of 3.4. */
  public static Path directory() {
    return directory(release());
  }

  /** The path of the etcd server. */
  static String etcd() {
    return path(release(), "etcd");
  }

  /** etcdctl with the given arguments. */
  public static ExternalCommand etcdctl(String... arguments) {
    return binary(release(), "etcdctl").withArgs(arguments);
  }

  /** etcdutl with the given arguments; in 3.4, etcdctl has the offline commands. */
  public static ExternalCommand etcdutl(String... arguments) {
    return binary(release(), hasReference() ? "etcdutl" : "etcdctl").withArgs(arguments);
  }

  /** etcdctl 3.4, as an old client, with the given arguments. */
  public static ExternalCommand legacyEtcdctl(String... arguments) {
    return binary(LEGACY, "etcdctl").withArgs(arguments);
  }

  private static String release() {
    return hasReference() ? REFERENCE : LEGACY;
  }

  private static Path directory(String release) {
    return Product.repositoryRoot().resolve(".tools").resolve(release);
  }

  private static ExternalCommand binary(String release, String name) {
    return ExternalCommand.of(path(release, name));
  }

  private static String path(String release, String name) {
    Path binary = directory(release).resolve(name);
    if (!Files.isExecutable(binary)) {
      throw new IllegalStateException(binary + " is missing; run scripts/tools " + release);
    }
    return binary.toString();
  }
}
