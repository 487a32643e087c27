package io.tidemark.clusterconfig.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads certificates and certificate revocation lists (CRLs). Blocks on file I/O. */
final class CertificateFile {
  private CertificateFile() {}

  /**
   * Returns the certificates of a PEM file in file order. Other blocks, such as a private key, and
   * text between blocks are skipped.
   *
   * @throws CertificateException if a certificate is malformed or the file contains none
   */
  static X509Certificate[] read(Path file) throws IOException, CertificateException {
    List<X509Certificate> certificates = new ArrayList<>();
    for (String block : pemBlocks(file)) {
      try {
        certificates.add(parse(block));
      } catch (CertificateException | IllegalArgumentException e) {
        String cause = String.valueOf(e.getMessage());
        String remedy =
            cause.matches("(?i).*(empty (issuer|subject)|subject field is empty).*")
                ? "; issue it again with a subject such as /CN=NAME, from a CA that has one too"
                : "; replace it with an intact copy";
        throw new CertificateException(
            "malformed certificate in " + file + ": " + cause + remedy, e);
      }
    }
    if (certificates.isEmpty()) {
      String remedy =
          Files.size(file) == 0
              ? ""
              : ", as UTF-8 or as UTF-16 with a byte order mark; convert DER with openssl x509"
                  + " -inform DER, PKCS #7 with openssl pkcs7 -print_certs, and Base64 with base64 -d";
      throw new CertificateException(
          "no certificate in " + file + "; it must be in PEM format" + remedy);
    }
    return certificates.toArray(new X509Certificate[0]);
  }

  /** Returns the Base64 body of each certificate in the file. */
  static List<String> pemBlocks(Path file) throws IOException {
    return TlsFile.pemBlocks(file, "(?:X509 )?CERTIFICATE");
  }

  static X509Certificate parse(String base64) throws CertificateException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(TlsFile.decode(base64)));
  }

  /** Returns the serial numbers of all certificates revoked by the CRLs in the file. */
  static Set<BigInteger> readRevokedSerials(Path file)
      throws IOException, GeneralSecurityException {
    Set<BigInteger> serials = new HashSet<>();
    byte[] contents = TlsFile.read(file);
    String text = TlsFile.text(contents);
    // The JDK reads DER and PEM, but needs ASCII, and a line break between two blocks.
    byte[] crls =
        text.contains("-----BEGIN")
            ? text.replaceAll("\uFEFF?-----BEGIN", "\n-----BEGIN")
                .getBytes(StandardCharsets.US_ASCII)
            : contents;
    try (InputStream in = new ByteArrayInputStream(crls)) {
      for (CRL crl : CertificateFactory.getInstance("X.509").generateCRLs(in)) {
        Set<? extends X509CRLEntry> entries = ((X509CRL) crl).getRevokedCertificates();
        if (entries != null) {
          entries.forEach(entry -> serials.add(entry.getSerialNumber()));
        }
      }
    } catch (CRLException e) {
      throw new CRLException("malformed CRL in " + file + ": " + e.getMessage(), e);
    }
    return serials;
  }
}
