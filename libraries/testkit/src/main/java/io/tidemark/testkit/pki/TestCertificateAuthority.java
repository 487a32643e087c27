package io.tidemark.testkit.pki;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNamesBuilder;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A CA that writes its certificates to a directory as PEM files. They have the key identifiers and
 * the CA's key usage that RFC 5280 requires, and that Python's {@code ssl} module checks. Methods
 * block on file I/O, and throw {@link IllegalStateException} if it fails. Not thread-safe.
 */
public final class TestCertificateAuthority {
  /** The certificate file, PKCS #8 key file and serial number of an issued certificate. */
  public record Identity(Path certificate, Path key, BigInteger serial) {}

  private final Path directory;
  private final X509Bundle ca;
  private int issuedCount;

  /** Creates the directory and a new self-signed certificate with the given common name. */
  public TestCertificateAuthority(Path directory, String commonName) {
    this.directory = directory;
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair keys = generator.generateKeyPair();
      this.ca =
          builder(commonName)
              .keyPair(keys)
              .setIsCertificateAuthority(true)
              .setKeyUsage(true, KeyUsage.keyCertSign, KeyUsage.cRLSign)
              .addExtensionOctetString(
                  Extension.subjectKeyIdentifier.getId(),
                  false,
                  new JcaX509ExtensionUtils()
                      .createSubjectKeyIdentifier(keys.getPublic())
                      .getEncoded())
              .buildSelfSigned();
      Files.createDirectories(directory);
      Files.writeString(certificate(), ca.getCertificatePEM());
    } catch (Exception failure) { // CertificateBuilder declares plain Exception
      throw new IllegalStateException("failed to create a CA in " + directory, failure);
    }
  }

  /** Returns the file of the CA's certificate. */
  public Path certificate() {
    return directory.resolve("ca.pem");
  }

  /**
   * Issues a certificate for servers and clients, valid for {@code localhost} and the loopback
   * addresses.
   *
   * @param dnsNames further names for which the certificate is valid
   */
  public Identity issue(String commonName, String... dnsNames) {
    String name = commonName + "-" + ++issuedCount;
    try {
      // CertificateBuilder.addSanDnsName does not accept wildcards.
      GeneralNamesBuilder names =
          new GeneralNamesBuilder()
              .addName(new GeneralName(GeneralName.dNSName, "localhost"))
              .addName(new GeneralName(GeneralName.iPAddress, "127.0.0.1"))
              .addName(new GeneralName(GeneralName.iPAddress, "::1"));
      for (String dnsName : dnsNames) {
        names.addName(new GeneralName(GeneralName.dNSName, dnsName));
      }
      X509Bundle issued =
          builder(commonName)
              .addExtensionOctetString(
                  Extension.subjectAlternativeName.getId(), false, names.build().getEncoded())
              .addExtensionOctetString(
                  Extension.authorityKeyIdentifier.getId(),
                  false,
                  new JcaX509ExtensionUtils()
                      .createAuthorityKeyIdentifier(ca.getKeyPair().getPublic())
                      .getEncoded())
              .addExtendedKeyUsageServerAuth()
              .addExtendedKeyUsageClientAuth()
              .buildIssuedBy(ca);
      return new Identity(
          Files.writeString(directory.resolve(name + ".pem"), issued.getCertificatePEM()),
          Files.writeString(directory.resolve(name + "-key.pem"), issued.getPrivateKeyPEM()),
          issued.getCertificate().getSerialNumber());
    } catch (Exception failure) {
      throw new IllegalStateException("failed to issue a certificate in " + directory, failure);
    }
  }

  /** Writes a CRL in DER that lists only the given certificate, and returns its file. */
  public Path revoke(Identity identity) {
    Date now = Date.from(Instant.now());
    X509v2CRLBuilder crl =
        new JcaX509v2CRLBuilder(ca.getCertificate(), now)
            .addCRLEntry(identity.serial(), now, CRLReason.keyCompromise);
    try {
      ContentSigner signer =
          new JcaContentSignerBuilder("SHA256withECDSA").build(ca.getKeyPair().getPrivate());
      return Files.write(directory.resolve("revoked.crl"), crl.build(signer).getEncoded());
    } catch (IOException | OperatorCreationException failure) {
      throw new IllegalStateException("failed to write a CRL in " + directory, failure);
    }
  }

  private static CertificateBuilder builder(String commonName) {
    return new CertificateBuilder().ecp256().subject("CN=" + commonName);
  }
}
