package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import java.io.File;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code etcd.*} properties.
 *
 * @param endpoints the client URLs of the members; TLS is used if they start with {@code https}
 * @param user the user to authenticate as; none if absent or empty
 * @param password the user's password
 * @param timeout how long the configuration import and the health indicator wait for a response
 * @param tls the files for TLS
 */
@ConfigurationProperties(EtcdProperties.PREFIX)
public record EtcdProperties(
    @DefaultValue("http://127.0.0.1:2379") List<String> endpoints,
    @Nullable String user,
    @Nullable String password,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue Tls tls) {
  static final String PREFIX = "etcd";

  /**
   * The {@code etcd.tls.*} properties. All files are in PEM format.
   *
   * @param caFile the CAs to trust; the JDK's if absent
   * @param certFile the client certificate, for members with {@code --client-cert-auth}
   * @param keyFile its private key, in PKCS #8
   */
  public record Tls(@Nullable File caFile, @Nullable File certFile, @Nullable File keyFile) {}

  /**
   * Returns a builder for a client with these properties, to which more options can be added.
   *
   * @throws IllegalArgumentException if the properties are inconsistent or a file is unusable
   */
  public ClientBuilder clientBuilder() {
    List<URI> urls =
        endpoints.stream()
            .map(url -> URI.create(url.contains("://") ? url : "http://" + url))
            .toList();
    Set<String> schemes = urls.stream().map(URI::getScheme).collect(Collectors.toSet());
    if (!schemes.equals(Set.of("http")) && !schemes.equals(Set.of("https"))) {
      throw new IllegalArgumentException(
          "etcd.endpoints must be all http or all https URLs, but is " + endpoints);
    }
    // By default, jetcd waits for a connection without reporting why there is none.
    ClientBuilder builder = Client.builder().endpoints(urls).waitForReady(false);
    builder.target(AllAddressesResolverProvider.targetFor(builder.target()));
    if (user != null && !user.isEmpty()) {
      if (password == null) {
        throw new IllegalArgumentException("etcd.user is set, so etcd.password must be set too");
      }
      builder.user(ByteSequence.from(user, UTF_8)).password(ByteSequence.from(password, UTF_8));
    }
    return schemes.contains("https") ? withTls(builder) : builder;
  }

  private ClientBuilder withTls(ClientBuilder builder) {
    if ((tls.certFile() == null) != (tls.keyFile() == null)) {
      throw new IllegalArgumentException(
          "set both etcd.tls.cert-file and etcd.tls.key-file, or neither");
    }
    try {
      return builder.sslContext(ssl -> {
        if (tls.caFile() != null) {
          ssl.trustManager(tls.caFile());
        }
        if (tls.certFile() != null) {
          ssl.keyManager(tls.certFile(), tls.keyFile());
        }
      });
    } catch (SSLException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "cannot use the files of etcd.tls; they must be in PEM format, and the key in PKCS #8: "
              + e.getMessage(),
          e);
    }
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return "EtcdProperties[endpoints=" + endpoints + ", user=" + user + "]";
  }
}
