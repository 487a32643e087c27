package io.tidemark.it.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.tidemark.clusterconfig.tls.ClientTls;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lists an archive on a server with a private CA, which also issues the credentials. */
@Tag("long")
final class S3TrustIT {
  private static final Map<String, String> KEYS =
      Map.of("AWS_ACCESS_KEY_ID", "dummy", "AWS_SECRET_ACCESS_KEY", "dummy");
  private static final String STS_RESPONSE =
      """
      <%1$sResponse><%1$sResult><Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>
      <SessionToken>c</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></%1$sResult></%1$sResponse>
      """;

  private final List<String> requests = new CopyOnWriteArrayList<>();
  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set by startServer()
  private HttpsServer server;

  private String url = "";
  private String ca = "";

  @BeforeEach
  void startServer() throws IOException, GeneralSecurityException {
    TestCertificateAuthority authority =
        new TestCertificateAuthority(directory.resolve("ca"), "ca");
    TestCertificateAuthority.Identity identity = authority.issue("s3");
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(
        new KeyManager[] {ClientTls.keyManager(identity.certificate(), identity.key())},
        null,
        null);
    server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext("/", this::respond);
    server.start();
    url = "https://127.0.0.1:" + server.getAddress().getPort();
    ca = authority.certificate().toString();
  }

  @AfterEach
  void stopServer() {
    server.stop(0);
  }

  @Test
  void eachVariableNamesATrustedCa() throws IOException {
    Path roots = Files.createDirectory(directory.resolve("roots"));
    Files.copy(Path.of(ca), roots.resolve("ca.pem"));
    Map.of("AWS_CA_BUNDLE", ca, "SSL_CERT_FILE", ca, "SSL_CERT_DIR", roots.toString())
        .forEach((name, value) ->
            assertRequests(list().env(KEYS).env(Map.of(name, value)), "ListBucket"));
  }

  @Test
  void theCredentialProvidersTrustTheCa() throws IOException {
    String role = "arn:aws:iam::1:role/backup";
    ExternalCommand list = list().env(Map.of("AWS_CA_BUNDLE", ca));
    Path token = Files.writeString(directory.resolve("token"), "token");
    assertRequests(
        list.env(Map.of("AWS_ROLE_ARN", role, "AWS_WEB_IDENTITY_TOKEN_FILE", token.toString())),
        "AssumeRoleWithWebIdentity",
        "ListBucket");
    assertRequests(
        list.env(Map.of("AWS_CONTAINER_CREDENTIALS_FULL_URI", url + "/container")),
        "Container",
        "ListBucket");
    Files.writeString(
        directory.resolve("config"),
        """
        [default]
        role_arn = %s
        source_profile = keys
        [profile keys]
        aws_access_key_id = dummy
        aws_secret_access_key = dummy
        """
            .formatted(role));
    assertRequests(list, "AssumeRole", "ListBucket");
  }

  @Test
  void anUnknownCaOrAnUnusableBundleIsReported() throws IOException {
    String missing = directory.resolve("missing").toString();
    String empty = Files.createFile(directory.resolve("empty")).toString();
    String remedy = "; correct that file, or AWS_CA_BUNDLE, which names it";
    assertFails(Map.of(), "; if it is from a private CA, name that CA's PEM file in AWS_CA_BUNDLE");
    assertFails(
        Map.of("SSL_CERT_FILE", missing),
        "SSL_CERT_FILE names " + missing + ", which cannot be read");
    assertFails(
        Map.of("AWS_CA_BUNDLE", missing), "cannot read " + missing + ": no such file" + remedy);
    assertFails(
        Map.of("AWS_CA_BUNDLE", empty),
        "no certificate in " + empty + "; it must be in PEM format" + remedy);
  }

  private ExternalCommand list() {
    return ExternalCommand.of(
            Product.installation().resolve("bin/tidemarkctl").toString(),
            "backup",
            "list",
            "s3://bucket/db?endpoint=" + url)
        .env(
            Map.of(
                "AWS_ACCESS_KEY_ID", "",
                "AWS_CA_BUNDLE", "",
                "AWS_CONFIG_FILE", directory.resolve("config").toString(),
                "AWS_SHARED_CREDENTIALS_FILE", directory.resolve("credentials").toString(),
                "AWS_EC2_METADATA_DISABLED", "true",
                "AWS_ENDPOINT_URL_STS", url,
                "AWS_REGION", "us-east-1"));
  }

  private void assertRequests(ExternalCommand command, String... expected) {
    requests.clear();
    ExternalCommand.Result result = command.run(Duration.ofMinutes(1));
    assertEquals(List.of(expected), requests.stream().distinct().toList(), result::describe);
  }

  private void assertFails(Map<String, String> environment, String error) {
    ExternalCommand.Result result = list().env(KEYS).env(environment).run(Duration.ofMinutes(1));
    assertTrue(result.exitCode() != 0 && result.err().contains(error), result::describe);
    assertEquals(List.of(), requests);
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      String response;
      if (form.startsWith("Action=")) {
        String action = form.substring("Action=".length(), form.indexOf('&'));
        requests.add(action);
        response = STS_RESPONSE.formatted(action);
      } else if (exchange.getRequestURI().getPath().equals("/container")) {
        requests.add("Container");
        response = "{\"AccessKeyId\": \"a\", \"SecretAccessKey\": \"b\"}";
      } else {
        requests.add("ListBucket");
        response = "<ListBucketResult/>";
      }
      byte[] bytes = response.getBytes(UTF_8);
      exchange.sendResponseHeaders(200, bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }
}
