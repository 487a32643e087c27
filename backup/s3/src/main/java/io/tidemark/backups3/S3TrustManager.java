package io.tidemark.backups3;

import io.tidemark.clusterconfig.tls.SystemRoots;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts the CAs of the JDK, of the operating system, and of the file that {@code AWS_CA_BUNDLE}
 * names. It reads them for each full handshake, so a replaced file needs no restart. Thread-safe.
 */
final class S3TrustManager extends X509ExtendedTrustManager {
  /** Appears in the message of every failure. */
  static final String BUNDLE_VARIABLE = "AWS_CA_BUNDLE";

  @FunctionalInterface
  private interface Check {
    void run(X509ExtendedTrustManager delegate) throws CertificateException;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(delegate -> delegate.checkServerTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(delegate -> delegate.checkServerTrusted(chain, authType, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(delegate -> delegate.checkServerTrusted(chain, authType, engine));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("an S3 client accepts no connections");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }

  private static void check(Check check) throws CertificateException {
    X509ExtendedTrustManager delegate = load(readBundle());
    try {
      check.run(delegate);
    } catch (CertificateException e) {
      // As in Go, an unreadable SSL_CERT_FILE is no error while another CA verifies the server.
      String file = System.getenv().getOrDefault("SSL_CERT_FILE", "");
      throw new CertificateException(
          "the server's certificate is not trusted: "
              + e.getMessage()
              + (file.isEmpty() || Files.isReadable(Path.of(file))
                  ? ""
                  : "; SSL_CERT_FILE names " + file + ", which cannot be read")
              + "; if it is from a private CA, name that CA's PEM file in "
              + BUNDLE_VARIABLE,
          e);
    }
  }

  private static List<X509Certificate> readBundle() throws CertificateException {
    String file = System.getenv().getOrDefault(BUNDLE_VARIABLE, "");
    try {
      return file.isEmpty() ? List.of() : SystemRoots.readBundle(Path.of(file));
    } catch (IOException | CertificateException e) {
      throw new CertificateException(
          e.getMessage() + "; correct that file, or " + BUNDLE_VARIABLE + ", which names it", e);
    }
  }

  private static X509ExtendedTrustManager load(List<X509Certificate> bundle)
      throws CertificateException {
    try {
      Set<X509Certificate> cas = new LinkedHashSet<>(bundle);
      cas.addAll(SystemRoots.read(System.getenv()));
      cas.addAll(List.of(jdkTrustManager(null).getAcceptedIssuers()));
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate ca : cas) {
        store.setCertificateEntry("ca-" + store.size(), ca);
      }
      return jdkTrustManager(store);
    } catch (IOException | GeneralSecurityException e) {
      throw new CertificateException(
          "cannot load the JDK's trust store: "
              + e.getMessage()
              + "; correct javax.net.ssl.trustStore, or use "
              + BUNDLE_VARIABLE
              + " in its place",
          e);
    }
  }

  /** Returns the JDK's verifier for these CAs, or with null for its default trust store. */
  private static X509ExtendedTrustManager jdkTrustManager(@Nullable KeyStore cas)
      throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(cas);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }
}
