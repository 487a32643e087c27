package io.tidemark.clusterconfig;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The versions that the server reports to clients. Clients use the etcd version for feature
 * detection, so it is the version of the etcd release that Tidemark is compatible with, and never a
 * pre-release.
 *
 * @param server the server version, {@code x.y.z}
 * @param cluster the cluster and storage version, {@code x.y.0}
 */
public record TidemarkVersion(String server, String cluster) {
  private static final Properties VERSIONS = load();

  /** Tidemark's own version, set by the build. */
  public static final String TIDEMARK = VERSIONS.getProperty("tidemark");

  private static final String ETCD_VERSION = VERSIONS.getProperty("etcd");

  public TidemarkVersion {
    if (!server.matches("[0-9]+\\.[0-9]+\\.[0-9]+")) {
      throw new IllegalArgumentException("not a version of the form x.y.z: " + server);
    }
  }

  /**
   * Returns the versions to report.
   *
   * @param override the value of {@code ETCD_COMPAT_VERSION}, which replaces the built-in etcd
   *     version unless it is null or empty
   */
  public static TidemarkVersion reported(@Nullable String override) {
    String server = override == null || override.isEmpty() ? ETCD_VERSION : override;
    return new TidemarkVersion(server, server.replaceFirst("\\.[0-9]+$", ".0"));
  }

  /**
   * Returns the storage version for {@code endpoint status}. Tidemark's version and the feature
   * level are appended as build metadata, which comparisons of semantic versions ignore.
   */
  public String storage(int featureLevel) {
    return cluster + "+tidemark." + TIDEMARK + ".level." + featureLevel;
  }

  /**
   * Returns the error text for something that this release can neither use nor upgrade.
   *
   * @param what the subject of the sentence, such as "the data directory /var/lib/tidemark"
   */
  public static String earlierRelease(String what) {
    return what
        + " belongs to a Tidemark release before 0.5, which this release cannot upgrade; nothing was"
        + " changed. Run `snapshot save` with that release, and `snapshot restore` with this one";
  }

  private static Properties load() {
    try (InputStream in = TidemarkVersion.class.getResourceAsStream("version.properties")) {
      Properties versions = new Properties();
      versions.load(in);
      return versions;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the output of {@code --version}. Tools that expect etcd parse the first line. */
  public String text() {
    return "etcd Version: %s%nTidemark Version: %s%nJava Version: %s%nJava OS/Arch: %s/%s%n"
        .formatted(
            server,
            TIDEMARK,
            System.getProperty("java.version"),
            System.getProperty("os.name").toLowerCase(Locale.ROOT),
            System.getProperty("os.arch"));
  }
}
