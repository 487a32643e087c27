package io.tidemark.it.security.tls;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.StandardConstants;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The test's side of a TLS connection. It presents its chain without validating it and trusts every
 * certificate, so that only the member can reject the handshake.
 *
 * @param chain the certificate chain, leaf first; empty for no certificate
 * @param protocol the only TLS version to offer
 * @param cipherSuites the suites to offer; empty for the JDK's defaults
 * @param sni the server name to send as a client; empty for none
 */
record TlsEndpoint(
    List<TestCertificate> chain, String protocol, List<String> cipherSuites, String sni) {
  static final String TLS_1_2 = "TLSv1.2";
  static final String TLS_1_3 = "TLSv1.3";
  static final int TIMEOUT_MILLIS = (int) TimeoutScale.scale(Duration.ofSeconds(30)).toMillis();

  /** The HTTP/2 client preface with an empty SETTINGS frame. */
  private static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII);

  static TlsEndpoint presenting(TestCertificate... chain) {
    return new TlsEndpoint(List.of(chain), TLS_1_3, List.of(), "");
  }

  /** Returns a copy that is limited to TLS 1.2 and, if any are given, to these cipher suites. */
  TlsEndpoint overTls12(String... suites) {
    return new TlsEndpoint(chain, TLS_1_2, List.of(suites), sni);
  }

  TlsEndpoint withSni(String name) {
    return new TlsEndpoint(chain, protocol, cipherSuites, name);
  }

  /**
   * Returns whether the server on a loopback port sends application data. A completed handshake is
   * not enough, because TLS 1.3 and etcd's own checks reject a client only afterwards.
   */
  boolean isAcceptedBy(int port) throws IOException, GeneralSecurityException {
    try (Socket tcp = new Socket("127.0.0.1", port)) {
      tcp.setTcpNoDelay(true);
      try (SSLSocket socket = layer(tcp, true)) {
        socket.getOutputStream().write(PREFACE);
        boolean accepted = socket.getInputStream().read() >= 0;
        socket.setSoTimeout(1); // Closing would wait for the server's close_notify.
        return accepted;
      } catch (SocketTimeoutException noDecision) {
        throw noDecision;
      } catch (IOException rejected) {
        return false;
      }
    }
  }

  /** Layers TLS over a connection, with a new context so that no session is resumed. */
  SSLSocket layer(Socket tcp, boolean client) throws IOException, GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {new FixedKeyManager()},
        InsecureTrustManagerFactory.INSTANCE.getTrustManagers(),
        null);
    SSLSocketFactory factory = context.getSocketFactory();
    SSLSocket socket = (SSLSocket) factory.createSocket(tcp, "127.0.0.1", tcp.getPort(), true);
    socket.setUseClientMode(client);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(new String[] {protocol});
    parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
    if (!cipherSuites.isEmpty()) {
      parameters.setCipherSuites(cipherSuites.toArray(String[]::new));
    }
    if (!sni.isEmpty()) {
      // SNIHostName would reject the names that Go sends unchecked.
      byte[] name = sni.getBytes(StandardCharsets.US_ASCII);
      parameters.setServerNames(
          List.of(new SNIServerName(StandardConstants.SNI_HOST_NAME, name) {}));
    }
    socket.setSSLParameters(parameters);
    return socket;
  }

  private final class FixedKeyManager extends X509ExtendedKeyManager {
    @Override
    public @Nullable String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return !chain.isEmpty() && List.of(types).contains(getPrivateKey("").getAlgorithm())
          ? "only"
          : null;
    }

    @Override
    public @Nullable String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return chooseClientAlias(new String[] {type}, issuers, socket);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return chain.stream().map(TestCertificate::certificate).toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return chain.get(0).keys().getPrivate();
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[0];
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[0];
    }
  }
}
