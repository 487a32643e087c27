package io.tidemark.it.security.tls;

import static io.tidemark.it.security.tls.Expected.ACCEPTED;
import static io.tidemark.it.security.tls.Expected.REJECTED;
import static io.tidemark.it.security.tls.Expected.REJECTED_BY_TIDEMARK_CLIENT_PORT_ONLY;
import static io.tidemark.it.security.tls.TestCertificate.ca;
import static io.tidemark.it.security.tls.TestCertificate.dns;
import static io.tidemark.it.security.tls.TestCertificate.generateKeys;
import static io.tidemark.it.security.tls.TestCertificate.ip;
import static io.tidemark.it.security.tls.TestCertificate.leaf;
import static io.tidemark.it.security.tls.TestCertificate.pem;
import static io.tidemark.it.security.tls.TlsDifferentialIT.onBothPorts;
import static io.tidemark.it.security.tls.TlsEndpoint.presenting;

import io.tidemark.it.security.tls.CertificateTable.ClientRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;

/**
 * Test cases for TLS flags, environment variables and PEM file layouts. Each configuration needs a
 * separate member.
 */
final class FlagTable {
  /**
   * A member configuration and the clients to try against it. If there are no clients, the member
   * must fail to start.
   */
  record Configuration(
      String name, List<String> flags, Map<String, String> environment, List<ClientRow> clients) {
    Configuration flags(String... added) {
      flags.addAll(List.of(added));
      return this;
    }

    Configuration variable(String variable, Path value) {
      environment.put(variable, value.toString());
      return this;
    }

    Configuration client(String client, Expected expected, TlsEndpoint endpoint) {
      clients.add(new ClientRow(name + ": " + client, expected, endpoint));
      return this;
    }
  }

  private static final String GCM_128 = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
  private static final String GCM_256 = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";
  private static final String DHE = "TLS_DHE_RSA_WITH_AES_128_GCM_SHA256";
  private static final String RSA_KEY_EXCHANGE = "TLS_RSA_WITH_AES_128_GCM_SHA256";

  final List<Configuration> configurations = new ArrayList<>();

  private final Path directory;
  private final TestCertificate root = ca().selfSigned();
  private final TestCertificate otherRoot = ca().selfSigned();
  private final TestCertificate server = leaf().keys(generateKeys("RSA", 2048)).issuedBy(root);
  private final TlsEndpoint anonymous = presenting();
  private final TlsEndpoint trusted = presenting(leaf().issuedBy(root));
  private final TlsEndpoint untrusted = presenting(leaf().issuedBy(otherRoot));
  private final String[] caFlags;

  FlagTable(Path directory) throws IOException, GeneralSecurityException {
    this.directory = directory;
    this.caFlags = onBothPorts("trusted-ca-file=" + write(root.pem()));
    addTrustSources();
    addAllowedNames();
    addSuitesAndVersions();
    addFileLayouts();
  }

  private void addTrustSources() throws IOException {
    Path certs = Files.createDirectory(directory.resolve("certs"));
    Files.writeString(certs.resolve("any-name"), pem("CERTIFICATE", new byte[9]) + root.pem());
    for (Configuration each :
        List.of(
            withCertificate("SSL_CERT_FILE")
                .variable("SSL_CERT_FILE", write(root.pem()))
                .flags(onBothPorts("client-cert-auth")),
            withCertificate("SSL_CERT_DIR")
                .variable("SSL_CERT_DIR", Path.of("/absent:" + certs))
                .flags(onBothPorts("client-cert-auth")),
            withCertificate("CA file overrides the system trust store")
                .variable("SSL_CERT_FILE", write(otherRoot.pem()))
                .flags(caFlags))) {
      each.client("trusted", ACCEPTED, trusted)
          .client("untrusted", REJECTED, untrusted)
          .client("anonymous", REJECTED, anonymous);
    }
    add("auto TLS with client-cert-auth")
        .flags(onBothPorts("auto-tls", "client-cert-auth"))
        .client("anonymous", ACCEPTED, anonymous)
        .client("untrusted", ACCEPTED, untrusted);
    add("auto TLS with a CA file")
        .flags(onBothPorts("auto-tls", "client-cert-auth"))
        .flags(caFlags)
        .client("trusted", ACCEPTED, trusted)
        .client("anonymous", REJECTED_BY_TIDEMARK_CLIENT_PORT_ONLY, anonymous);
    withCertificate("auto TLS with a certificate")
        .flags(onBothPorts("auto-tls"))
        .flags(caFlags)
        .client("trusted", ACCEPTED, trusted)
        .client("anonymous", REJECTED, anonymous);
  }

  private void addAllowedNames() throws IOException {
    withCertificate("allowed CN")
        .flags(caFlags)
        .flags("--peer-cert-allowed-cn=a,b", "--client-cert-allowed-hostname=a,b")
        .client("second", ACCEPTED, client(leaf().subject("CN=b").names(dns("b"))))
        .client("other", REJECTED, client(leaf().subject("CN=c").names(dns("c"))))
        .client("last of two CNs", ACCEPTED, client(leaf().subject("CN=c,CN=a").names(dns("a"))))
        .client("first of two CNs", REJECTED, client(leaf().subject("CN=a,CN=c")))
        .client("other case", REJECTED, client(leaf().subject("CN=A")));
    String hosts = "cert-allowed-hostname=x.a.test,etcd_1,10.0.0.1,::2";
    withCertificate("allowed host name")
        .flags(caFlags)
        .flags("--peer-" + hosts, "--client-" + hosts)
        .client("other case", ACCEPTED, client(leaf().names(dns("X.a.test"))))
        .client("wildcard", ACCEPTED, client(leaf().names(dns("*.a.test"))))
        .client("wildcard for two labels", REJECTED, client(leaf().names(dns("*.test"))))
        .client("underscore", ACCEPTED, client(leaf().names(dns("etcd_1"))))
        .client("IPv4", ACCEPTED, client(leaf().names(ip("10.0.0.1"))))
        .client("IPv6", ACCEPTED, client(leaf().names(ip("::2"))))
        .client("address as a DNS name", REJECTED, client(leaf().names(dns("10.0.0.1"))))
        .client("CN only", REJECTED, client(leaf().subject("CN=x.a.test")));
  }

  private void addSuitesAndVersions() throws IOException {
    withCertificate("defaults")
        .client("TLS 1.3", ACCEPTED, anonymous)
        .client("untrusted", ACCEPTED, untrusted)
        .client(
            "ChaCha20 in TLS 1.3",
            ACCEPTED,
            new TlsEndpoint(
                List.of(), TlsEndpoint.TLS_1_3, List.of("TLS_CHACHA20_POLY1305_SHA256"), ""))
        .client("GCM", ACCEPTED, anonymous.overTls12(GCM_128))
        .client(
            "ChaCha20",
            ACCEPTED,
            anonymous.overTls12("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"))
        .client(
            "CBC with SHA-256",
            REJECTED,
            anonymous.overTls12("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256"))
        .client("RSA key exchange", REJECTED, anonymous.overTls12(RSA_KEY_EXCHANGE))
        .client("DHE", REJECTED, anonymous.overTls12(DHE));
    withCertificate("suites that the JDK has disabled")
        .flags("--cipher-suites=" + RSA_KEY_EXCHANGE + ",TLS_RSA_WITH_RC4_128_SHA," + GCM_128)
        .client("listed", ACCEPTED, anonymous.overTls12(GCM_128))
        .client("not listed", REJECTED, anonymous.overTls12(GCM_256))
        .client("TLS 1.3", ACCEPTED, anonymous);
    withCertificate("suite that only the JDK supports")
        .flags("--cipher-suites=" + DHE + "," + GCM_128);
    withCertificate("TLS 1.3 only")
        .flags("--tls-min-version=TLS1.3")
        .client("TLS 1.3", ACCEPTED, anonymous)
        .client("TLS 1.2", REJECTED, anonymous.overTls12());
    withCertificate("TLS 1.2 only")
        .flags("--tls-max-version=TLS1.2")
        .client("TLS 1.3", REJECTED, anonymous)
        .client("TLS 1.2", ACCEPTED, anonymous.overTls12());
  }

  private void addFileLayouts() throws IOException, GeneralSecurityException {
    TestCertificate ec = leaf().issuedBy(root);
    byte[] sec1 =
        new org.bouncycastle.asn1.sec.ECPrivateKey(
                256, ((ECPrivateKey) ec.keys().getPrivate()).getS(), SECObjectIdentifiers.secp256r1)
            .getEncoded();
    String parameters = pem("EC PARAMETERS", SECObjectIdentifiers.secp256r1.getEncoded());
    String all = ec.pem() + "text\n" + parameters + pem("EC PRIVATE KEY", sec1) + root.pem();
    Path combined = write(all.replace("\n", "\r\n"));
    withFiles("chain and SEC1 key in one file with CRLF", combined, combined)
        .client("anonymous", ACCEPTED, anonymous);
    byte[] pkcs1 =
        PrivateKeyInfo.getInstance(server.keys().getPrivate().getEncoded())
            .getPrivateKey()
            .getOctets();
    withFiles("PKCS#1 key labeled as PKCS#8", write(server.pem()), write(pem("PRIVATE KEY", pkcs1)))
        .client("anonymous", ACCEPTED, anonymous);
    TestCertificate edwards = leaf().keys(generateKeys("Ed25519", 255)).expired().issuedBy(root);
    withFiles("expired Ed25519 certificate", write(edwards.pem()), write(edwards.keyPem()))
        .client("TLS 1.3", ACCEPTED, anonymous)
        .client("TLS 1.2", ACCEPTED, anonymous.overTls12());
    withFiles("key of another certificate", write(server.pem()), write(ec.keyPem()));
    Path der = Files.write(directory.resolve("der.crt"), ec.certificate().getEncoded());
    withFiles("certificate in DER", der, write(ec.keyPem()));
  }

  private TlsEndpoint client(TestCertificate.Builder leaf) {
    return presenting(leaf.issuedBy(root));
  }

  private Configuration withCertificate(String name) throws IOException {
    return withFiles(name, write(server.pem()), write(server.keyPem()));
  }

  private Configuration withFiles(String name, Path certificate, Path key) {
    return add(name).flags(onBothPorts("cert-file=" + certificate, "key-file=" + key));
  }

  private Configuration add(String name) {
    Configuration added =
        new Configuration(name, new ArrayList<>(), new HashMap<>(), new ArrayList<>());
    configurations.add(added);
    return added;
  }

  private Path write(String content) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "tls", ".pem"), content);
  }
}
