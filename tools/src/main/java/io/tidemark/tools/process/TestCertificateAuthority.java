package io.tidemark.tools.process;

import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Set;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A CA that issues member and client certificates for a test and writes them to a directory as PEM
 * files.
 */
public final class TestCertificateAuthority {
  private static final Duration VALIDITY = Duration.ofDays(2);

  /** The certificate file, private key file and serial number of an issued certificate. */
  public record Identity(Path certificate, Path key, BigInteger serial) {}

  private final Path directory;
  private final X500Name name;
  private final KeyPair caKeyPair;
  private int issuedCount;

  /** Creates a CA with a new self-signed certificate. */
  public TestCertificateAuthority(Path directory, String name) {
    this.directory = directory;
    this.name = new X500Name("CN=" + name);
    this.caKeyPair = generateKeyPair();
    try {
      Files.createDirectories(directory);
      X509v3CertificateBuilder caCertificate = builder(this.name, BigInteger.ZERO, caKeyPair);
      caCertificate.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
      write(certificate(), caCertificate.build(signer()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the path of the CA certificate. */
  public Path certificate() {
    return directory.resolve("ca.crt");
  }

  /**
   * Issues a certificate with the given common name, valid for {@code 127.0.0.1} and {@code
   * localhost}.
   */
  public Identity issue(String commonName) {
    issuedCount++;
    BigInteger serial = BigInteger.valueOf(issuedCount);
    KeyPair subject = generateKeyPair();
    Identity identity =
        new Identity(
            directory.resolve(issuedCount + ".crt"),
            directory.resolve(issuedCount + ".key"),
            serial);
    try {
      X509v3CertificateBuilder certificate =
          builder(new X500Name("CN=" + commonName), serial, subject);
      certificate.addExtension(
          Extension.subjectAlternativeName,
          false,
          new GeneralNames(
              new GeneralName[] {
                new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
                new GeneralName(GeneralName.dNSName, "localhost")
              }));
      write(identity.certificate(), certificate.build(signer()));
      write(identity.key(), new JcaPKCS8Generator(subject.getPrivate(), null));
      return identity;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Writes a CRL that revokes the given serial numbers and returns its path. */
  public Path revoke(Set<BigInteger> serials) {
    Date now = Date.from(Instant.now());
    X509v2CRLBuilder crl = new X509v2CRLBuilder(name, now);
    crl.setNextUpdate(Date.from(now.toInstant().plus(VALIDITY)));
    serials.forEach(serial -> crl.addCRLEntry(serial, now, CRLReason.keyCompromise));
    Path file = directory.resolve("revoked.crl");
    try {
      write(file, crl.build(signer()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return file;
  }

  private X509v3CertificateBuilder builder(X500Name subject, BigInteger serial, KeyPair keys) {
    Instant now = Instant.now();
    return new JcaX509v3CertificateBuilder(
        name,
        serial,
        Date.from(now.minus(VALIDITY)),
        Date.from(now.plus(VALIDITY)),
        subject,
        keys.getPublic());
  }

  private ContentSigner signer() {
    try {
      return new JcaContentSignerBuilder("SHA256withECDSA").build(caKeyPair.getPrivate());
    } catch (OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static KeyPair generateKeyPair() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(256);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void write(Path file, Object content) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter pem = new JcaPEMWriter(text)) {
      pem.writeObject(content);
    }
    Files.writeString(file, text.toString(), StandardCharsets.US_ASCII);
  }
}
