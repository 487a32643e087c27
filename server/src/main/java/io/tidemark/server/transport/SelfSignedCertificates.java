package io.tidemark.server.transport;

import io.tidemark.common.io.DurableFiles;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Generates a self-signed certificate and key with etcd's layout: {@code cert.pem} and {@code
 * key.pem} in one directory. An existing pair is kept.
 */
public final class SelfSignedCertificates {
  private static final int SERIAL_BITS = 120;

  private SelfSignedCertificates() {}

  public static Path certificateFile(Path directory) {
    return directory.resolve("cert.pem");
  }

  public static Path keyFile(Path directory) {
    return directory.resolve("key.pem");
  }

  /**
   * Generates the certificate and key unless both exist. Blocks on disk I/O.
   *
   * @param hosts the host names and IP addresses for the subject alternative names
   * @param years the validity period, at least 1
   */
  public static void generateIfAbsent(Path directory, Collection<String> hosts, int years)
      throws IOException {
    if (Files.exists(certificateFile(directory)) && Files.exists(keyFile(directory))) {
      return;
    }
    DurableFiles.createDirectories(directory);
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair keyPair = generator.generateKeyPair();
      writeOwnerOnlyPem(keyFile(directory), new JcaPKCS8Generator(keyPair.getPrivate(), null));
      writeOwnerOnlyPem(certificateFile(directory), sign(keyPair, hosts, years));
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IOException("failed to generate a self-signed certificate: " + e.getMessage(), e);
    }
  }

  private static X509CertificateHolder sign(KeyPair keyPair, Collection<String> hosts, int years)
      throws IOException, OperatorCreationException {
    X500Name name = new X500Name("O=tidemark");
    ZonedDateTime now = Instant.now().atZone(ZoneOffset.UTC);
    X509v3CertificateBuilder builder =
        new JcaX509v3CertificateBuilder(
            name,
            new BigInteger(SERIAL_BITS, new SecureRandom()),
            Date.from(now.toInstant()),
            Date.from(now.plusYears(years).toInstant()),
            name,
            keyPair.getPublic());
    builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
    builder.addExtension(
        Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyCertSign));
    builder.addExtension(
        Extension.extendedKeyUsage,
        false,
        new ExtendedKeyUsage(
            new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}));
    builder.addExtension(
        Extension.subjectAlternativeName,
        false,
        new GeneralNames(
            hosts.stream()
                .distinct()
                .map(SelfSignedCertificates::subjectAltName)
                .toArray(GeneralName[]::new)));
    return builder.build(
        new JcaContentSignerBuilder("SHA256withECDSA").build(keyPair.getPrivate()));
  }

  private static GeneralName subjectAltName(String host) {
    boolean address = host.indexOf(':') >= 0 || host.matches("[0-9.]+");
    return new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host);
  }

  private static void writeOwnerOnlyPem(Path file, Object content) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter pem = new JcaPEMWriter(text)) {
      pem.writeObject(content);
    }
    // An existing file is never generated again, so it must not appear before its content is
    // durable.
    Path temp = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(temp);
    Files.createFile(
        temp, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(temp, text.toString(), StandardCharsets.US_ASCII);
    DurableFiles.fsyncFile(temp);
    DurableFiles.move(temp, file);
  }
}
