package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.math.BigInteger;
import java.net.InetAddress;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Uses only names that the hosts file resolves. */
final class PeerAddressVerifierTest {
  /** A name begins with its ASN.1 tag: 2 for DNS, 6 for a URI, 7 for an IP address. */
  @ParameterizedTest
  @CsvSource({
    "7:127.0.0.1, 127.0.0.1, true",
    "7:127.0.0.9, 127.0.0.1, false",
    "7:127.0.0.9 7:::1, ::1, true",
    "7:::1, 127.0.0.1, false",
    "2:localhost, 127.0.0.1, true",
    "7:127.0.0.9 2:LOCALHOST, 127.0.0.1, true",
    "2:127.1, 127.0.0.1, false",
    "2:*.invalid, 127.0.0.1, false",
    "2:*.0.0.1, 127.0.0.1, false",
    "6:spiffe://cluster/member, 127.0.0.1, true"
  })
  void acceptsWhatEtcdAccepts(String names, String address, boolean accepted) throws Exception {
    assertEquals(
        !accepted,
        new PeerAddressVerifier(Runnable::run)
            .verify(certificate(names), InetAddress.getByName(address))
            .isCompletedExceptionally());
  }

  private static X509Certificate certificate(String names) throws Exception {
    KeyPair key = KeyPairGenerator.getInstance("EC").generateKeyPair();
    X500Name subject = new X500Name("CN=member");
    Date date = Date.from(Instant.EPOCH);
    GeneralName[] alternatives =
        Stream.of(names.split(" ", -1))
            .map(name -> new GeneralName(name.charAt(0) - '0', name.substring(2)))
            .toArray(GeneralName[]::new);
    return new JcaX509CertificateConverter()
        .getCertificate(
            new JcaX509v3CertificateBuilder(
                    subject, BigInteger.ONE, date, date, subject, key.getPublic())
                .addExtension(
                    Extension.subjectAlternativeName, false, new GeneralNames(alternatives))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key.getPrivate())));
  }
}
