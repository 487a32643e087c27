package io.tidemark.testkit.compat;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Ports;
import io.tidemark.testkit.ClusterBuilder;
import io.tidemark.testkit.TidemarkCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Translates the command, the environment and the files of an etcd container for the test kit. */
final class ContainerCommand {
  /** The flags that describe the container's network and file system, which the test kit sets. */
  private static final Set<String> REPLACED =
      Set.of(
          "name",
          "config-file",
          "data-dir",
          "wal-dir",
          "listen-client-urls",
          "listen-client-http-urls",
          "listen-metrics-urls",
          "listen-peer-urls",
          "advertise-client-urls",
          "initial-advertise-peer-urls",
          "initial-cluster",
          "initial-cluster-state");

  /** The settings that must be flags, to take precedence over those of the test kit. */
  private static final Set<String> OVERRIDDEN =
      Set.of("initial-cluster-token", "cert-file", "key-file", "trusted-ca-file");

  private static final String VARIABLE_PREFIX = "ETCD_";

  /** A shell that only runs etcd, without quotes, variables or further commands. */
  private static final Pattern SHELL = Pattern.compile("\\S*sh -c (?:exec )?([\\w\\s/:.,=@-]+)");

  private final GenericContainer<?> container;
  private final HostConfig host;
  private final Map<String, String> replaced = new HashMap<>();
  private final List<String> args = new ArrayList<>();
  private final Map<String, String> environment = new HashMap<>();

  ContainerCommand(GenericContainer<?> container) {
    this.container = container;
    CreateContainerCmd create = CreateCommandRecorder.commandOf(container);
    this.host = Objects.requireNonNull(create.getHostConfig());
    container.getEnvMap().forEach(this::addVariable);
    List<String> command =
        Stream.of(create.getEntrypoint(), create.getCmd()).flatMap(Stream::of).toList();
    Matcher shell = SHELL.matcher(String.join(" ", command));
    Deque<String> words =
        new ArrayDeque<>(shell.matches() ? List.of(shell.group(1).split("\\s+")) : command);
    words.removeIf(String::isBlank);
    if (!words.isEmpty()
        && words.peek().matches(".*etcd(/run\\.sh)?")
        && !words.peek().startsWith("-")) {
      words.pop();
    }
    while (!words.isEmpty()) {
      String[] flag = words.pop().split("=", 2);
      if (!flag[0].startsWith("-")) {
        throw new IllegalArgumentException(
            "cannot run \""
                + flag[0]
                + "\" without a container; give only etcd and its flags as the command");
      }
      boolean valueFollows =
          flag.length == 1 && !words.isEmpty() && !words.peek().matches("--?[a-z].*");
      addFlag(
          flag[0].replaceFirst("^--?", ""),
          valueFollows ? words.pop() : flag.length == 2 ? flag[1] : "true");
    }
  }

  private void addVariable(String variable, String value) {
    if (variable.startsWith(VARIABLE_PREFIX)) {
      String name =
          variable.substring(VARIABLE_PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '-');
      if (REPLACED.contains(name) || OVERRIDDEN.contains(name)) {
        addFlag(name, value);
      } else if (name.equals("root-password")) {
        replaced.put(name, value);
      } else {
        environment.put(variable, withHostPaths(value));
      }
    }
  }

  private void addFlag(String name, String value) {
    if (REPLACED.contains(name)) {
      replaced.put(name, value);
    } else {
      args.add("--" + name + "=" + withHostPaths(value));
    }
  }

  /** Replaces the paths of copied and mounted files, also in a list of options. */
  @SuppressWarnings("deprecation") // The copied files have no other public accessor.
  private String withHostPaths(String value) {
    // In reverse order, a path precedes its parents.
    Map<String, String> hostPaths = new TreeMap<>(Comparator.reverseOrder());
    container
        .getCopyToFileContainerPathMap()
        .forEach(
            (file, path) -> {
              Path source = Path.of(file.getResolvedPath());
              boolean intoDirectory = path.endsWith("/") && Files.isRegularFile(source);
              hostPaths.put(
                  intoDirectory ? path + source.getFileName() : Path.of(path).toString(),
                  source.toString());
            });
    for (Bind bind : host.getBinds()) {
      hostPaths.put(Path.of(bind.getVolume().getPath()).toString(), bind.getPath());
    }
    if (hostPaths.isEmpty()) {
      return value;
    }
    String paths = hostPaths.keySet().stream().map(Pattern::quote).collect(Collectors.joining("|"));
    return Pattern.compile("(?<=^|=)(" + paths + ")(?=$|[/,])")
        .matcher(value)
        .replaceAll(match -> Matcher.quoteReplacement(hostPaths.get(match.group())));
  }

  List<String> args() {
    return args;
  }

  Map<String, String> environment() {
    return environment;
  }

  /** Returns the port on which the container would listen for peers. */
  int peerPort() {
    return listenUrl("listen-peer-urls", Etcd.ETCD_PEER_PORT).getPort();
  }

  private URI listenUrl(String flag, int defaultPort) {
    return URI.create(
        replaced.getOrDefault(flag, "http://localhost:" + defaultPort).split(",", -1)[0]);
  }

  /**
   * Returns the host's directory if the data directory is mounted, so that its data outlives the
   * member.
   */
  private Path dataDirectory(Path temporary) {
    Path path = Path.of(replaced.getOrDefault("data-dir", "/bitnami/etcd/data"));
    if (Stream.of(host.getBinds()).noneMatch(bind -> path.startsWith(bind.getVolume().getPath()))) {
      return temporary;
    }
    Path mounted = Path.of(withHostPaths(path.toString()));
    if (Files.exists(mounted.resolve("member"))) {
      throw new IllegalArgumentException(
          mounted
              + " contains etcd's data; save it as a snapshot, and use TidemarkCluster.builder().withSnapshot(file)");
    }
    return mounted;
  }

  /** Returns the builder of a cluster of one member. */
  ClusterBuilder toBuilder(Path directory) throws IOException {
    if (Stream.of(replaced.getOrDefault("initial-cluster", "").split(","))
            .map(member -> member.split("=", -1)[0])
            .distinct()
            .count()
        > 1) {
      throw new IllegalArgumentException(
          "separate containers cannot form a cluster; use Etcd.builder().withNodes(n), or TidemarkCluster");
    }
    if (replaced.containsKey("config-file")) {
      throw new IllegalArgumentException(
          "a configuration file would replace the test kit's ports and directories; give its settings as flags or ETCD_* variables");
    }
    URI clientUrl = listenUrl("listen-client-urls", Etcd.ETCD_CLIENT_PORT);
    ClusterBuilder builder =
        TidemarkCluster.builder()
            .withMemberNames(replaced.getOrDefault("name", "default"))
            .withSsl("https".equals(clientUrl.getScheme()))
            .withDataDirectory(dataDirectory(directory))
            .withAdditionalArgs(args)
            .withEnvironment(environment);
    Stream.ofNullable(host.getPortBindings())
        .map(ports -> ports.getBindings().get(ExposedPort.tcp(clientUrl.getPort())))
        .filter(Objects::nonNull)
        .flatMap(Stream::of)
        .map(Ports.Binding::getHostPortSpec)
        .filter(Objects::nonNull)
        .forEach(port -> builder.withClientPorts(Integer.parseInt(port)));
    // Bitnami's image enables authentication if it is given ETCD_ROOT_PASSWORD.
    String password = replaced.getOrDefault("root-password", "");
    if (!password.isEmpty()) {
      builder.withMemberArgs(
          0,
          "--root-password-file="
              + Files.writeString(directory.resolve("root-password"), password));
    }
    return builder;
  }
}
