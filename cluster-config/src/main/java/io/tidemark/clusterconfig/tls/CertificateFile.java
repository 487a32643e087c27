package io.tidemark.clusterconfig.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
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
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Reads certificates and certificate revocation lists (CRLs). Blocks on file I/O. */
public final class CertificateFile {
  private static final Pattern PEM_BLOCK =
      Pattern.compile("-----BEGIN ((?:X509 )?CERTIFICATE)-----([^-]*)-----END \\1-----");

  private CertificateFile() {}

  /**
   * Returns the certificates of a PEM file in file order. Other blocks, such as a private key, and
   * text between blocks are skipped.
   *
   * @throws CertificateException if a certificate is malformed or the file contains none
   */
  public static X509Certificate[] read(Path file) throws IOException, CertificateException {
    List<X509Certificate> certificates = new ArrayList<>();
    for (String block : pemBlocks(file)) {
      try {
        certificates.add(parse(block));
      } catch (CertificateException | IllegalArgumentException e) {
        throw new CertificateException(
            "malformed certificate in " + file + ": " + e.getMessage(), e);
      }
    }
    if (certificates.isEmpty()) {
      throw new CertificateException("no certificate in " + file + "; it must be in PEM format");
    }
    return certificates.toArray(new X509Certificate[0]);
  }

  /** Returns the Base64 body of each certificate in the file. */
  static List<String> pemBlocks(Path file) throws IOException {
    String text = new String(TlsFile.read(file), StandardCharsets.ISO_8859_1);
    return PEM_BLOCK.matcher(text).results().map(block -> block.group(2)).toList();
  }

  static X509Certificate parse(String base64) throws CertificateException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(Base64.getMimeDecoder().decode(base64)));
  }

  /** Returns the serial numbers of all certificates revoked by the CRLs in the file. */
  static Set<BigInteger> readRevokedSerials(Path file)
      throws IOException, GeneralSecurityException {
    Set<BigInteger> serials = new HashSet<>();
    try (InputStream in = new ByteArrayInputStream(TlsFile.read(file))) {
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
