package io.tidemark.clusterconfig.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A key manager whose server and client certificates can be replaced at any time. Thread-safe.
 *
 * <p>A handshake first chooses an alias and then fetches the chain and the key in separate calls.
 * The alias therefore contains a generation number, and the previous generation is kept for
 * handshakes in progress.
 */
final class ReloadingKeyManager extends X509ExtendedKeyManager {
  private record Generation(long number, KeyMaterial server, KeyMaterial client) {}

  private static final String SERVER_ALIAS_PREFIX = "serving-";
  private static final String CLIENT_ALIAS_PREFIX = "dialling-";

  private volatile Generation current;
  private volatile Generation previous;

  ReloadingKeyManager(KeyMaterial server, KeyMaterial client) {
    this.current = new Generation(0, server, client);
    this.previous = current;
  }

  /** Installs new certificates. Must not be called concurrently. */
  void update(KeyMaterial server, KeyMaterial client) {
    previous = current;
    current = new Generation(previous.number() + 1, server, client);
  }

  List<X509Certificate> serverChain() {
    return List.of(current.server().chain());
  }

  List<X509Certificate> clientChain() {
    return List.of(current.client().chain());
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    Generation now = current;
    return matchesKeyType(now.server(), keyType) ? SERVER_ALIAS_PREFIX + now.number() : null;
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
    return chooseClientAlias(keyTypes, issuers, null);
  }

  /** As in etcd, the certificate is presented regardless of which CAs the server requests. */
  @Override
  public @Nullable String chooseClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
    Generation now = current;
    return Arrays.stream(keyTypes).anyMatch(type -> matchesKeyType(now.client(), type))
        ? CLIENT_ALIAS_PREFIX + now.number()
        : null;
  }

  /** Not supported: both ports use {@link SSLEngine} instead of JDK sockets. */
  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, Socket socket) {
    return null;
  }

  @Override
  public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return null;
  }

  @Override
  public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return null;
  }

  @Override
  public X509Certificate @Nullable [] getCertificateChain(String alias) {
    KeyMaterial material = findByAlias(alias);
    return material == null ? null : material.chain();
  }

  @Override
  public @Nullable PrivateKey getPrivateKey(String alias) {
    KeyMaterial material = findByAlias(alias);
    return material == null ? null : material.key();
  }

  private @Nullable KeyMaterial findByAlias(String alias) {
    for (Generation generation : Stream.of(current, previous).toList()) {
      if (alias.equals(SERVER_ALIAS_PREFIX + generation.number())) {
        return generation.server();
      }
      if (alias.equals(CLIENT_ALIAS_PREFIX + generation.number())) {
        return generation.client();
      }
    }
    return null;
  }

  /**
   * Matches a JDK key type: RSA, EC, EdDSA or, in older handshakes, EC_RSA (an EC key signed with
   * RSA).
   */
  private static boolean matchesKeyType(KeyMaterial material, String keyType) {
    int end = keyType.indexOf('_');
    String algorithm = end < 0 ? keyType : keyType.substring(0, end);
    return material.chain()[0].getPublicKey().getAlgorithm().equals(algorithm);
  }
}
