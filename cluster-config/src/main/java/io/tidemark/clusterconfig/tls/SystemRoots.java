package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Loads the operating system's CAs from the same locations as Go's {@code x509.SystemCertPool} on
 * Linux. The JDK's {@code cacerts} is not used because it lacks the CAs that an operator installs
 * system-wide.
 */
public final class SystemRoots {
  /** CA bundle locations. The first readable one is used, unless {@code SSL_CERT_FILE} is set. */
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/pki/tls/cacert.pem",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/ssl/cert.pem");

  /** Directories whose files are all read, unless {@code SSL_CERT_DIR} is set. */
  private static final String DIRECTORIES = "/etc/ssl/certs:/etc/pki/tls/certs";

  private SystemRoots() {}

  /** Reads the CAs, skipping unreadable files and malformed certificates. Blocks on file I/O. */
  public static List<X509Certificate> read(Map<String, String> environment) {
    Set<String> blocks = new LinkedHashSet<>();
    for (Path file : files(environment)) {
      try {
        blocks.addAll(CertificateFile.pemBlocks(file));
      } catch (IOException unreadable) {
        // Skip the file: these directories can also hold private keys that only root may read.
      }
    }
    List<X509Certificate> roots = new ArrayList<>();
    for (String block : blocks) {
      try {
        roots.add(CertificateFile.parse(block));
      } catch (CertificateException | IllegalArgumentException malformed) {
        // One bad certificate must not disable the others.
      }
    }
    return roots;
  }

  /**
   * Reads a PEM file of further CAs that the operator has named. Blocks on file I/O.
   *
   * @throws CertificateException if a certificate is malformed or the file contains none
   */
  public static List<X509Certificate> readBundle(Path file)
      throws IOException, CertificateException {
    return List.of(CertificateFile.read(file));
  }

  private static List<Path> files(Map<String, String> environment) {
    String bundle = environment.getOrDefault("SSL_CERT_FILE", "");
    String directories = environment.getOrDefault("SSL_CERT_DIR", "");
    List<Path> files = new ArrayList<>();
    (bundle.isEmpty() ? BUNDLES : List.of(bundle))
        .stream().map(Path::of).filter(Files::isReadable).findFirst().ifPresent(files::add);
    for (String directory : (directories.isEmpty() ? DIRECTORIES : directories).split(":", -1)) {
      // Skip empty entries, which would resolve to the working directory.
      if (!directory.isEmpty()) {
        try (Stream<Path> entries = Files.list(Path.of(directory))) {
          entries.filter(Files::isRegularFile).forEach(files::add);
        } catch (IOException absent) {
          // Skip the directory: each Linux distribution has only some of them.
        }
      }
    }
    return files;
  }
}
