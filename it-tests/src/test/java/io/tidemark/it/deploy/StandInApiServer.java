package io.tidemark.it.deploy;

import com.google.gson.JsonParser;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Accepts the patch of a ConfigMap that a pod sends to the Kubernetes API. Confined to one thread.
 */
final class StandInApiServer {
  private static final String HOST = "kubernetes.default.svc";
  private static final String SCRIPT =
      """
      const [, cert, key, file] = process.argv;
      https.createServer({cert: fs.readFileSync(cert), key: fs.readFileSync(key)}, (request, response) =>
        stream.pipeline(request, fs.createWriteStream(file), () => response.end())
      ).listen(443, () => console.log('listening'));
      """;

  private final Path body;

  /** Starts the server, and writes the files of a service account to {@code account}. */
  StandInApiServer(VirtualNetwork network, TestCertificateAuthority ca, Path account)
      throws IOException {
    this.body = account.resolveSibling("patch.json");
    TestCertificateAuthority.Identity identity = ca.issue("apiserver", HOST);
    network
        .start(
            "apiserver",
            network
                .addHost(HOST)
                .command("node", "-e", SCRIPT)
                .withArgs(
                    identity.certificate().toString(), identity.key().toString(), body.toString()))
        .output()
        .awaitLine("the API server", "listening"::equals, Commands.TIMEOUT);
    Files.copy(ca.certificate(), account.resolve("ca.crt"));
    Files.writeString(account.resolve("token"), "token");
  }

  /** Returns the keys and values that the last request set. */
  Map<String, String> lastPatch() throws IOException {
    return Commands.at(JsonParser.parseString(Files.readString(body)), "data")
        .getAsJsonObject()
        .entrySet()
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().getAsString()));
  }
}
