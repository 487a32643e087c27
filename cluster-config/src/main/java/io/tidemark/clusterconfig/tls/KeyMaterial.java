package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

/** A private key and its certificate chain, leaf first. */
record KeyMaterial(PrivateKey key, X509Certificate[] chain) {
  /** Reads the chain and the key, which may be in the same file. Blocks on file I/O. */
  static KeyMaterial read(Path certificate, Path key) throws IOException, GeneralSecurityException {
    PrivateKey privateKey = KeyFile.readPrivate(key);
    X509Certificate[] chain = CertificateFile.read(certificate);
    // Reject a key that does not match the certificate, which can happen during rotation because
    // the two files are replaced one at a time.
    if (!KeyPairValidator.matches(privateKey, chain[0].getPublicKey())) {
      throw new GeneralSecurityException(key + " does not match the certificate " + certificate);
    }
    return new KeyMaterial(privateKey, chain);
  }
}
