package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.parseYaml;
import static io.tidemark.it.deploy.Commands.run;

import com.google.gson.JsonObject;
import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * A host that is prepared for kubeadm as {@code docs/guides/kubernetes.md} describes. Its {@code
 * /etc}, {@code /run} and {@code /var/lib} are private, and kubeadm finds no {@code systemctl} on
 * it, so kubeadm cannot change the machine.
 */
final class KubeadmNode {
  private static final String SETUP =
      """
      cd "$1"
      mkdir -p bin etc overlay kubernetes/manifests lib backup
      ln -s "$(command -v cp)" bin
      mount -t tmpfs tmpfs /run
      mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=overlay overlay /etc
      mkdir -p /etc/kubernetes
      mount --bind kubernetes /etc/kubernetes
      mount --bind lib /var/lib
      mkdir -m 700 /var/lib/etcd-data
      ln -s etcd-data /var/lib/etcd
      """;

  final VirtualNetwork.Host host;
  final StandInKubelet kubelet;

  /** Holds {@code /etc/kubernetes} in {@code kubernetes}, and {@code /var/lib} in {@code lib}. */
  final Path directory;

  KubeadmNode(VirtualNetwork network, Path directory, Set<String> components) throws IOException {
    this.directory = Files.createDirectory(directory);
    this.host = network.addHost(directory.getFileName().toString());
    shell(SETUP, directory.toString());
    this.kubelet =
        new StandInKubelet(
            ContainerImage.get(),
            network,
            host,
            directory.resolve("kubernetes/manifests"),
            components);
  }

  String shell(String script, String... args) {
    return run(host.command("sh", "-ec", script, "sh").withArgs(args));
  }

  ExternalCommand kubeadm(String arguments) {
    return host.command("env", "-i", "PATH=" + directory.resolve("bin"), kubernetes("kubeadm"))
        .withArgs(arguments.split(" ", -1));
  }

  ExternalCommand kubeadm(String arguments, String config) throws IOException {
    return kubeadm(arguments)
        .withArgs("--config=" + Files.writeString(directory.resolve("kubeadm.yaml"), config));
  }

  JsonObject etcdManifest() throws IOException {
    return parseYaml(Files.readString(directory.resolve("kubernetes/manifests/etcd.yaml"))).get(0);
  }

  /** Runs the image's etcdctl with kubeadm's certificates. {@code /backup} is writable. */
  String etcdctl(String arguments) throws IOException {
    return run(
        kubelet
            .etcdContainer(etcdManifest())
            .mount(directory.resolve("backup"), "/backup", true)
            .command(
                "etcdctl",
                "--endpoints=https://127.0.0.1:2379",
                "--cacert=/etc/kubernetes/pki/etcd/ca.crt",
                "--cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt",
                "--key=/etc/kubernetes/pki/etcd/healthcheck-client.key",
                "--dial-timeout=20s",
                "--command-timeout=60s")
            .withArgs(arguments.split(" ", -1)));
  }

  /** Moves the manifests away, which makes the kubelet stop the pods. */
  void stopPods() {
    shell("cd /etc/kubernetes; mkdir -p stopped; mv manifests/*.yaml stopped");
    kubelet.sync(null);
  }

  void startPods() {
    shell("cd /etc/kubernetes; mv stopped/*.yaml manifests");
  }

  /** Replaces the data directory by one that the image's etcdutl restores from a node's backup. */
  void restore(KubeadmNode source, String... flags) throws IOException {
    shell("mv /var/lib/etcd-data /var/lib/etcd-data.old; mkdir -m 700 /var/lib/etcd-data");
    run(
        new Container(ContainerImage.get(), host, 0)
            .mount(Path.of("/var/lib/etcd"), "/var/lib/etcd", true)
            .mount(source.directory.resolve("backup"), "/backup", false)
            .command("etcdutl", "--data-dir", "/var/lib/etcd")
            .withArgs("snapshot", "restore", "/backup/snapshot.db")
            .withArgs(flags));
  }

  boolean isLeader() {
    return run(host.command("curl", "--noproxy", "*", "http://127.0.0.1:2381/metrics"))
        .lines()
        .anyMatch(line -> line.matches("etcd_server_is_leader 1(\\.0)?"));
  }

  String url(int port) {
    return "https://" + host.address() + ":" + port;
  }
}
