package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.run;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A real API server with RBAC, and the namespace {@code apps} under restricted pod security. */
final class KubeControlPlane {
  final ExternalCommand kubectl;
  final ExternalCommand helm;

  private final ClustersExtension clustersExtension;
  private final Path directory;
  private String server = "";

  /** Starts it on a member of its own. */
  KubeControlPlane(ClustersExtension clustersExtension, Path directory) throws IOException {
    this(
        clustersExtension,
        directory,
        List.of("--etcd-servers=http://" + clustersExtension.start(ClusterSpec.of(1)).endpoint(0)));
  }

  /** Starts it on the store that the API server's flags name. */
  KubeControlPlane(ClustersExtension clustersExtension, Path directory, List<String> storeFlags)
      throws IOException {
    this.clustersExtension = clustersExtension;
    this.directory = directory;
    Map<String, String> environment = startApiserver(storeFlags);
    kubectl = ExternalCommand.of(kubernetes("kubectl"), "--namespace=apps").env(environment);
    helm = ExternalCommand.of(kubernetes("helm"), "--namespace=apps").env(environment);
    Await.until(
        "kube-apiserver",
        Commands.TIMEOUT,
        () ->
            kubectl.withArgs("create", "namespace", "apps").run(Commands.TIMEOUT).exitCode() == 0);
    run(
        kubectl.withArgs(
            "label",
            "namespace",
            "apps",
            "pod-security.kubernetes.io/enforce=restricted",
            "pod-security.kubernetes.io/warn=restricted"));
  }

  /** Starts these controllers, which are separated by commas. */
  void startControllers(String controllers) {
    clustersExtension.register(
        ExternalCommand.of(
                kubernetes("kube-controller-manager"),
                "--kubeconfig=" + directory.resolve("kubeconfig"),
                "--leader-elect=false",
                "--secure-port=0",
                "--controllers=" + controllers)
            .start(directory.resolve("controllers.log")));
  }

  /** Returns a command of tidemarkctl that has the token of a service account. */
  ExternalCommand tidemarkctl(String serviceAccount, String command) throws IOException {
    Path account = directory.resolve("account");
    Files.writeString(
        account.resolve("token"), run(kubectl.withArgs("create", "token", serviceAccount)));
    return ExternalCommand.of(
        Product.installation().resolve("bin/tidemarkctl").toString(),
        command,
        "--server=" + server,
        "--service-account-dir=" + account);
  }

  /** Returns the environment of its clients. */
  private Map<String, String> startApiserver(List<String> storeFlags) throws IOException {
    TestCertificateAuthority ca = new TestCertificateAuthority(directory.resolve("ca"), "ca");
    TestCertificateAuthority.Identity identity = ca.issue("apiserver");
    int port = PortAllocator.allocate();
    clustersExtension.register(
        ExternalCommand.of(
                kubernetes("kube-apiserver"),
                "--bind-address=127.0.0.1",
                "--advertise-address=10.0.0.1",
                "--secure-port=" + port,
                "--tls-cert-file=" + identity.certificate(),
                "--tls-private-key-file=" + identity.key(),
                "--authorization-mode=RBAC",
                "--token-auth-file="
                    + Files.writeString(directory.resolve("tokens"), "t,admin,1,system:masters\n"),
                "--service-account-issuer=https://localhost",
                "--service-account-key-file=" + identity.certificate(),
                "--service-account-signing-key-file=" + identity.key())
            .withArgs(storeFlags.toArray(String[]::new))
            .start(directory.resolve("apiserver.log")));
    server = "https://127.0.0.1:" + port;
    Files.copy(
        ca.certificate(), Files.createDirectory(directory.resolve("account")).resolve("ca.crt"));
    String config =
        """
        apiVersion: v1
        kind: Config
        clusters: [{name: c, cluster: {server: "https://127.0.0.1:%s", certificate-authority: "%s"}}]
        users: [{name: u, user: {token: t}}]
        contexts: [{name: x, context: {cluster: c, user: u}}]
        current-context: x
        """
            .formatted(port, ca.certificate());
    return Map.of(
        "KUBECONFIG", Files.writeString(directory.resolve("kubeconfig"), config).toString(),
        "KUBECACHEDIR", directory.resolve("cache").toString());
  }
}
