package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

/** A private key and the chain that begins with its certificate. */
record KeyMaterial(PrivateKey key, X509Certificate[] chain) {
  /** Blocks on the files, which may be the same. */
  static KeyMaterial read(Path certificate, Path key) throws IOException, GeneralSecurityException {
    PrivateKey privateKey = PrivateKeyFile.read(key);
    X509Certificate[] chain = CertificateFile.read(certificate);
    // The files are renewed one after the other, and may be read in between.
    if (!KeyPairValidator.matches(privateKey, chain[0].getPublicKey())) {
      throw new GeneralSecurityException(key + " isn't the key of " + certificate);
    }
    return new KeyMaterial(privateKey, chain);
  }
}
