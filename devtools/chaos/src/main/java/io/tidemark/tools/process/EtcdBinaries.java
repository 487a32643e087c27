package io.tidemark.tools.process;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Locates the etcd binaries that {@code scripts/tools} installs in {@code .tools}; {@code PATH} is
 * not searched. etcd 3.7 is the reference version. It cannot be built on a machine without Go.
 *
 * <p>Thread-safe. A lookup throws {@link IllegalStateException} if the binary is missing.
 */
public final class EtcdBinaries {
  private static final String REFERENCE = "etcd-3.7";
  private static final String LEGACY = "etcd-3.4";

  private EtcdBinaries() {}

  /** Returns whether etcd 3.7 is installed. */
  public static boolean hasReference() {
    return Files.isExecutable(directory(REFERENCE).resolve("etcd"));
  }

  /** Returns the directory of etcd 3.7, whether or not it is installed. */
  public static Path directory() {
    return directory(REFERENCE);
  }

  /** Returns the path of the etcd server binary. */
  static String etcd() {
    return path(REFERENCE, "etcd");
  }

  /** Returns the path of the server binary of etcd 3.5, which a standby must follow too. */
  public static Path oldEtcd() {
    return Path.of(path("etcd-3.5", "etcd"));
  }

  /** Returns an etcdctl command with the given arguments. */
  public static ExternalCommand etcdctl(String... arguments) {
    return binary(REFERENCE, "etcdctl").withArgs(arguments);
  }

  /** Returns an etcdutl command. */
  public static ExternalCommand etcdutl(String... arguments) {
    return binary(REFERENCE, "etcdutl").withArgs(arguments);
  }

  /** Returns an etcdctl 3.4 command, for testing compatibility with old clients. */
  public static ExternalCommand legacyEtcdctl(String... arguments) {
    return binary(LEGACY, "etcdctl").withArgs(arguments);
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
