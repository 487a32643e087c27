package io.tidemark.testkit;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The PEM files that are generated for a cluster with TLS. Each cluster has its own CA.
 *
 * @param caFile the CA certificate, which clients must trust
 * @param serverCertFile the server certificate of all members, valid for {@code localhost} and the
 *     loopback addresses
 * @param serverKeyFile the private key of the server certificate
 * @param clientCertFile a client certificate with the common name {@code root}, for clusters that
 *     use {@code --client-cert-auth}
 * @param clientKeyFile the private key of the client certificate, in PKCS #8 format
 */
public record TestCertificates(
    Path caFile, Path serverCertFile, Path serverKeyFile, Path clientCertFile, Path clientKeyFile) {
  /** Generates the files in an existing directory. */
  static TestCertificates generate(Path directory) {
    try {
      X509Bundle ca =
          new CertificateBuilder()
              .ecp256()
              .subject("CN=Tidemark testkit")
              .setIsCertificateAuthority(true)
              .buildSelfSigned();
      X509Bundle server =
          new CertificateBuilder()
              .ecp256()
              .subject("CN=localhost")
              .addSanDnsName("localhost")
              .addSanIpAddress("127.0.0.1")
              .addSanIpAddress("::1")
              .addExtendedKeyUsageServerAuth()
              .addExtendedKeyUsageClientAuth()
              .buildIssuedBy(ca);
      X509Bundle client =
          new CertificateBuilder()
              .ecp256()
              .subject("CN=root")
              .addExtendedKeyUsageClientAuth()
              .buildIssuedBy(ca);
      return new TestCertificates(
          write(directory, "ca.pem", ca.getCertificatePEM()),
          write(directory, "server.pem", server.getCertificatePathPEM()),
          write(directory, "server-key.pem", server.getPrivateKeyPEM()),
          write(directory, "client.pem", client.getCertificatePathPEM()),
          write(directory, "client-key.pem", client.getPrivateKeyPEM()));
    } catch (Exception failure) { // CertificateBuilder declares plain Exception
      throw new IllegalStateException("failed to generate certificates in " + directory, failure);
    }
  }

  private static Path write(Path directory, String name, String pem) throws IOException {
    return Files.write(directory.resolve(name), pem.getBytes(StandardCharsets.UTF_8));
  }
}
