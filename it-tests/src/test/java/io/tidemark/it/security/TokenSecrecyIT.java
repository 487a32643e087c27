package io.tidemark.it.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import io.tidemark.tools.process.TimeoutScale;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Searches everything that a member writes for tokens and passwords, and its log for values. */
@Tag("security")
final class TokenSecrecyIT {
  private static final Duration TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(60));
  private static final String FIRST_PASSWORD = "Zq7first-Xw";
  private static final String PASSWORD = "Kv3second-Jy";
  private static final String VALUE = "Hb5value-Qn";

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @Test
  void noFileHoldsASimpleToken() {
    assertNoFileHoldsASecret("simple");
  }

  @Test
  @Tag("long")
  void noFileHoldsAJwt() throws IOException {
    Path key = Files.writeString(directory.resolve("jwt.key"), "k".repeat(32));
    assertNoFileHoldsASecret("jwt,sign-method=HS256,priv-key=" + key);
  }

  private void assertNoFileHoldsASecret(String tokenType) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd logs its tokens");
    Path archive = directory.resolve("archive");
    ClusterSpec spec =
        ClusterSpec.of(1)
            .flags(
                "--auth-token=" + tokenType,
                "--bcrypt-cost=4",
                "--log-level=debug",
                "--warning-unary-request-duration=1ns",
                "--snapshot-count=5",
                "--audit-log-path=" + directory.resolve("audit.log"),
                "--audit-log-level=all",
                "--backup-url=" + archive,
                "--backup-interval=100ms");
    ProcessCluster cluster = clustersExtension.start(spec);
    MemberClient client = cluster.client(0);
    AuthFixtures.addUser(client, "root", "root");
    var added =
        client
            .auth()
            .userAdd(
                AuthUserAddRequest.newBuilder().setName("ann").setPassword(FIRST_PASSWORD).build());
    var changed =
        client
            .auth()
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("root")
                    .setPassword(PASSWORD)
                    .build());
    AuthFixtures.enableAuth(client);
    List<String> secrets = new ArrayList<>(List.of(FIRST_PASSWORD, PASSWORD));
    secrets.add(loginAndPut(client, "first-login"));
    // The next login is then in a log segment of the archive.
    Await.until("the first backup", TIMEOUT, () -> read(archive).contains("first-login"));
    secrets.add(loginAndPut(client, "second-login"));
    Await.until("the backup of the login", TIMEOUT, () -> read(archive).contains("second-login"));
    assertEquals(
        0,
        TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(0), "--user=root:" + PASSWORD)
            .with("snapshot", "save", directory.resolve("saved.db").toString())
            .run()
            .exitCode());
    cluster.member(0).terminate();
    assertEquals(0, cluster.member(0).awaitExit(TIMEOUT));
    assertAbsent(secrets, read(cluster.directory()) + cluster.logs(), "second-login");
    assertAbsent(secrets, read(directory), "second-login");
    Path log = cluster.member(0).spec().home().resolve(cluster.member(0).spec().name() + ".log");
    assertAbsent(List.of(VALUE), read(log), "second-login");
  }

  /** Returns the secret of the token: the letters of a simple one, or the signature of a JWT. */
  private static String loginAndPut(MemberClient client, String key) {
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName("root").setPassword(PASSWORD).build();
    String token = client.auth().withWaitForReady().authenticate(login).getToken();
    client.withToken(token).put(key, VALUE).orThrow();
    assertEquals(
        VALUE, client.withToken(token).get(key).orThrow().getKvs(0).getValue().toStringUtf8());
    assertFalse(client.withToken(token + "0").put(key, VALUE).isSuccess());
    String[] parts = token.split("\\.", -1);
    return parts.length == 3 ? parts[2] : parts[0];
  }

  /** The key shows that the search can read what the member wrote. */
  private static void assertAbsent(List<String> secrets, String bytes, String key) {
    assertTrue(bytes.contains(key));
    assertEquals(List.of(), secrets.stream().filter(bytes::contains).toList());
  }

  /** Returns the decompressed bytes of the files below a path, which may be changing. */
  private static String read(Path path) {
    StringBuilder all = new StringBuilder();
    try {
      for (String name : Objects.requireNonNullElse(path.toFile().list(), new String[0])) {
        all.append(read(path.resolve(name)));
      }
      if (Files.isRegularFile(path)) {
        byte[] bytes = Files.readAllBytes(path);
        if (path.toString().endsWith(".gz")) {
          bytes = new GZIPInputStream(new ByteArrayInputStream(bytes)).readAllBytes();
        }
        all.append(new String(bytes, ISO_8859_1));
      }
    } catch (NoSuchFileException deleted) {
      return "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return all.toString();
  }
}
