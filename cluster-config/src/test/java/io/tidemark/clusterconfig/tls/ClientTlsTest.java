package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each certificate names only 0.0.0.0, as that of an etcd with {@code --auto-tls} does. */
final class ClientTlsTest {
  private static final String WRONG_HOST = "certificate is not valid for 127.0.0.1";

  @TempDir Path directory;

  private record Party(String name, KeyPair keys) {
    Party(String name) throws Exception {
      this(name, KeyPairGenerator.getInstance("EC").generateKeyPair());
    }
  }

  @Test
  void onlyThePinningTrustManagerAcceptsASelfSignedCertificateUnderAnyName() throws Exception {
    X509Certificate server = selfSigned(new Party("O=etcd"), -1);
    Path file = bundle(selfSigned(new Party("O=etcd"), -1), server);
    for (String host : List.of("127.0.0.1", "::1", "etcd_1.example")) {
      check(ClientTls.pinningTrustManager(file), host, server);
    }
    assertRejected(WRONG_HOST, ClientTls.trustManager(file), server);
  }

  @Test
  void aPinnedCertificateMustBeValidNow() throws Exception {
    for (int firstDay : new int[] {-3, 1}) {
      X509Certificate server = selfSigned(new Party("O=etcd"), firstDay);
      assertRejected(
          "has expired or is not yet valid", ClientTls.pinningTrustManager(bundle(server)), server);
    }
  }

  @Test
  void aCertificateFromACaMustNameTheHostEvenIfItIsInTheFile() throws Exception {
    Party ca = new Party("CN=ca");
    X509Certificate root = selfSigned(ca, -1);
    // With the name of its CA, a certificate only looks self-signed.
    for (String name : List.of("CN=server", "CN=ca")) {
      X509Certificate server = issue(new Party(name), ca, -1);
      for (Path file : List.of(bundle(root), bundle(root, server))) {
        X509ExtendedTrustManager trust = ClientTls.pinningTrustManager(file);
        check(trust, "0.0.0.0", server, root);
        assertRejected(WRONG_HOST, trust, server, root);
      }
    }
  }

  @Test
  void anotherSelfSignedCertificateIsNotPinned() throws Exception {
    Party etcd = new Party("O=etcd");
    X509Certificate pinned = selfSigned(etcd, -1);
    X509ExtendedTrustManager trust = ClientTls.pinningTrustManager(bundle(pinned));
    assertRejected(WRONG_HOST, trust, selfSigned(etcd, -1));
    assertRejected("unknown authority", trust, selfSigned(new Party("O=etcd"), -1), pinned);
    assertRejected("unknown authority", ClientTls.pinningTrustManager(null), pinned);
  }

  private static void assertRejected(
      String reason, X509ExtendedTrustManager trust, X509Certificate... chain) {
    String message =
        assertThrows(CertificateException.class, () -> check(trust, "127.0.0.1", chain))
            .getMessage();
    assertTrue(String.valueOf(message).contains(reason), message);
  }

  private static void check(X509ExtendedTrustManager trust, String host, X509Certificate... chain)
      throws Exception {
    trust.checkServerTrusted(chain, "EC", SSLContext.getDefault().createSSLEngine(host, 2379));
  }

  private static X509Certificate selfSigned(Party party, int firstDay) throws Exception {
    return issue(party, party, firstDay);
  }

  /** The certificate is valid for two days, from {@code firstDay} days after now. */
  private static X509Certificate issue(Party subject, Party issuer, int firstDay) throws Exception {
    Instant start = Instant.now().plus(Duration.ofDays(firstDay));
    return new JcaX509CertificateConverter()
        .getCertificate(
            new JcaX509v3CertificateBuilder(
                    new X500Principal(issuer.name()),
                    BigInteger.ONE,
                    Date.from(start),
                    Date.from(start.plus(Duration.ofDays(2))),
                    new X500Principal(subject.name()),
                    subject.keys().getPublic())
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                .addExtension(
                    Extension.subjectAlternativeName,
                    false,
                    new GeneralNames(new GeneralName(GeneralName.iPAddress, "0.0.0.0")))
                .build(
                    new JcaContentSignerBuilder("SHA256withECDSA")
                        .build(issuer.keys().getPrivate())));
  }

  private Path bundle(X509Certificate... certificates) throws Exception {
    StringBuilder pem = new StringBuilder();
    for (X509Certificate certificate : certificates) {
      pem.append("-----BEGIN CERTIFICATE-----\n")
          .append(Base64.getMimeEncoder().encodeToString(certificate.getEncoded()))
          .append("\n-----END CERTIFICATE-----\n");
    }
    return Files.writeString(Files.createTempFile(directory, "ca", ".crt"), pem);
  }
}
