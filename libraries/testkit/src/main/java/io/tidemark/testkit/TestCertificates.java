package io.tidemark.testkit;

import io.tidemark.testkit.pki.TestCertificateAuthority;
import java.nio.file.Path;
import java.util.List;

/**
 * The PEM files that are generated for a cluster with TLS. Each cluster has its own CA.
 *
 * @param caFile the CA certificate, which clients must trust
 * @param serverCertFile the server certificate of all members, valid for {@code localhost}, the
 *     names given to {@link ClusterBuilder#withMemberNames} and the loopback addresses
 * @param serverKeyFile the private key of the server certificate
 * @param clientCertFile a client certificate with the common name {@code root}, for clusters that
 *     use {@code --client-cert-auth}
 * @param clientKeyFile the private key of the client certificate, in PKCS #8 format
 */
public record TestCertificates(
    Path caFile, Path serverCertFile, Path serverKeyFile, Path clientCertFile, Path clientKeyFile) {
  /** Generates the files in an existing directory. */
  static TestCertificates generate(Path directory, List<String> memberNames) {
    TestCertificateAuthority ca = new TestCertificateAuthority(directory, "Tidemark testkit");
    TestCertificateAuthority.Identity server =
        ca.issue("localhost", memberNames.toArray(String[]::new));
    TestCertificateAuthority.Identity client = ca.issue("root");
    return new TestCertificates(
        ca.certificate(), server.certificate(), server.key(), client.certificate(), client.key());
  }
}
