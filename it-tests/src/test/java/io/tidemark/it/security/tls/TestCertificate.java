package io.tidemark.it.security.tls;

import static java.time.temporal.ChronoUnit.DAYS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v1CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * An X.509 certificate with its key pair. {@link Builder} can also create deliberately invalid
 * certificates.
 */
record TestCertificate(X509Certificate certificate, KeyPair keys) {
  private static final AtomicLong SERIALS = new AtomicLong();

  /** Returns a builder for a CA certificate with a unique subject and a P-256 key. */
  static Builder ca() {
    return new Builder().critical(Extension.basicConstraints, new BasicConstraints(true));
  }

  /**
   * Returns a builder for a leaf certificate for 127.0.0.1 with a unique subject and a P-256 key.
   */
  static Builder leaf() {
    return new Builder().names(ip("127.0.0.1"));
  }

  static GeneralName dns(String name) {
    return new GeneralName(GeneralName.dNSName, name);
  }

  static GeneralName ip(String addressOrNetwork) {
    return new GeneralName(GeneralName.iPAddress, addressOrNetwork);
  }

  static KeyPair generateKeys(String algorithm, int bits) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      generator.initialize(bits);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  static String pem(String label, byte[] der) {
    String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return String.join(
        "\n", "-----BEGIN " + label + "-----", base64, "-----END " + label + "-----\n");
  }

  String pem() {
    try {
      return pem("CERTIFICATE", certificate.getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the private key as PKCS#8 PEM. */
  String keyPem() {
    return pem("PRIVATE KEY", keys.getPrivate().getEncoded());
  }

  X500Name subject() {
    return X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
  }

  /** Returns a CRL signed by this CA, in DER, the only format that etcd reads. */
  byte[] crl(List<TestCertificate> revoked) throws IOException, OperatorCreationException {
    X509v2CRLBuilder crl = new X509v2CRLBuilder(subject(), daysFromNow(-1));
    for (TestCertificate each : revoked) {
      crl.addCRLEntry(each.certificate.getSerialNumber(), daysFromNow(-1), CRLReason.keyCompromise);
    }
    return crl.build(signer(keys, null)).getEncoded();
  }

  private static ContentSigner signer(KeyPair keys, @Nullable String algorithm)
      throws OperatorCreationException {
    String usual =
        keys.getPublic().getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA";
    JcaContentSignerBuilder builder =
        new JcaContentSignerBuilder(algorithm == null ? usual : algorithm);
    if (algorithm != null && algorithm.endsWith("MGF1")) {
      builder.setProvider(new BouncyCastleProvider()); // The JDK has no such algorithm name.
    }
    return builder.build(keys.getPrivate());
  }

  private static Date daysFromNow(int days) {
    return Date.from(Instant.now().plus(days, DAYS));
  }

  /** Mutable; each method returns the builder itself. */
  static final class Builder {
    private final Map<ASN1ObjectIdentifier, Extension> extensions = new LinkedHashMap<>();
    private final List<GeneralName> names = new ArrayList<>();
    private BigInteger serial = BigInteger.valueOf(SERIALS.incrementAndGet());
    private X500Name subject = new X500Name("CN=certificate " + serial);
    private KeyPair keys = generateKeys("EC", 256);
    private @Nullable String signatureAlgorithm;
    private int fromDay = -2;
    private int toDay = 2;
    private boolean version1;

    Builder subject(String name) {
      subject = new X500Name(name);
      return this;
    }

    /** Takes the subject and the key of another certificate, as a renewal or a cross-sign does. */
    Builder sameAs(TestCertificate other) {
      subject = other.subject();
      return keys(other.keys());
    }

    Builder keys(KeyPair pair) {
      keys = pair;
      return this;
    }

    Builder signedWith(String algorithm) {
      signatureAlgorithm = algorithm;
      return this;
    }

    Builder expired() {
      toDay = -1;
      return this;
    }

    Builder notYetValid() {
      fromDay = 1;
      return this;
    }

    Builder negativeSerial() {
      serial = serial.negate();
      return this;
    }

    Builder version1() {
      version1 = true;
      return this;
    }

    /** Adds subject alternative names. */
    Builder names(GeneralName... added) {
      names.addAll(List.of(added));
      return this;
    }

    /** Replaces the subject alternative names. */
    Builder onlyNames(GeneralName... replacement) {
      names.clear();
      return names(replacement);
    }

    Builder keyUsage(int bits) {
      return critical(Extension.keyUsage, new KeyUsage(bits));
    }

    Builder extendedKeyUsage(KeyPurposeId purpose) {
      return extension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose));
    }

    Builder pathLength(int intermediates) {
      return critical(Extension.basicConstraints, new BasicConstraints(intermediates));
    }

    Builder permits(GeneralName base) {
      return critical(Extension.nameConstraints, new NameConstraints(subtree(base), null));
    }

    Builder excludes(GeneralName base) {
      return critical(Extension.nameConstraints, new NameConstraints(null, subtree(base)));
    }

    static GeneralSubtree[] subtree(GeneralName base) {
      return new GeneralSubtree[] {new GeneralSubtree(base)};
    }

    Builder critical(ASN1ObjectIdentifier oid, ASN1Encodable value) {
      return extension(oid, true, value);
    }

    Builder extension(ASN1ObjectIdentifier oid, boolean critical, ASN1Encodable value) {
      try {
        extensions.put(oid, Extension.create(oid, critical, value));
        return this;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    TestCertificate selfSigned() {
      return sign(subject, keys);
    }

    TestCertificate issuedBy(TestCertificate issuer) {
      return sign(issuer.subject(), issuer.keys());
    }

    private TestCertificate sign(X500Name issuer, KeyPair issuerKeys) {
      if (!names.isEmpty()) {
        GeneralNames all = new GeneralNames(names.toArray(GeneralName[]::new));
        extension(Extension.subjectAlternativeName, false, all);
      }
      Date from = daysFromNow(fromDay);
      Date to = daysFromNow(toDay);
      try {
        X509v3CertificateBuilder version3 =
            new JcaX509v3CertificateBuilder(issuer, serial, from, to, subject, keys.getPublic());
        for (Extension extension : extensions.values()) {
          version3.addExtension(extension);
        }
        ContentSigner signer = signer(issuerKeys, signatureAlgorithm);
        X509CertificateHolder signed =
            version1
                ? new JcaX509v1CertificateBuilder(
                        issuer, serial, from, to, subject, keys.getPublic())
                    .build(signer)
                : version3.build(signer);
        return new TestCertificate(new JcaX509CertificateConverter().getCertificate(signed), keys);
      } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
