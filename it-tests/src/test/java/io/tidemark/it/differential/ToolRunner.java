package io.tidemark.it.differential;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.ctl.CtlMain;
import io.tidemark.ctl.ProgramName;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Runs either etcd's tools or Tidemark's against an etcd of their own, so that every difference is
 * one of the tools. All these servers have the same member ID and cluster ID.
 */
final class ToolRunner implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Gives the member so low an ID that it is listed before a member with a random ID. */
  private static final String CLUSTER_TOKEN = "t808821";

  private static final Pattern LONG_NUMBER = Pattern.compile("\\b[0-9a-f]{13,20}\\b");
  private static final Pattern DURATION = Pattern.compile("\\d+(\\.\\d+)?[µm]s|\\d+\\.\\d+s");

  /**
   * Log records, complaints about the missing terminal, and the advice that follows a usage error.
   */
  private static final Pattern NOT_THE_ERROR =
      Pattern.compile(
          "(?m)^(\\{\"level\"|\\d{4}-\\d\\d-\\d\\dT|stty: ).*\n|^\n?(Usage:|Did you mean|Run ')(?s:.*)");

  private final boolean reference;
  private final ProcessCluster cluster;
  private final Path directory;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, String> placeholders = new LinkedHashMap<>();
  private final List<String> fixedIds = new ArrayList<>();

  /**
   * Starts the server.
   *
   * @param reference whether to run etcd's tools
   * @param directory an empty directory
   * @param shared the placeholders that are equal for both runners
   */
  ToolRunner(boolean reference, Path directory, Map<String, String> shared) throws Exception {
    this.reference = reference;
    this.directory = directory;
    placeholders.putAll(shared);
    placeholders.put("$RELATIVE", Path.of("").toAbsolutePath().relativize(directory).toString());
    placeholders.put("$DIR", directory.toString());
    boolean ipv6 = hasIpv6();
    cluster = ClusterSpec.of(1, Product.ETCD).start(member -> configure(member, ipv6));
    var header =
        post("/v3/maintenance/status {}").getAsJsonObject().get("header").getAsJsonObject();
    for (String field : List.of("cluster_id", "member_id")) {
      fixedIds.add(header.get(field).getAsString());
      fixedIds.add(hex(header.get(field)));
    }
    placeholders.put("$MEMBER", hex(header.get("member_id")));
  }

  static boolean hasIpv6() throws IOException {
    return NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) != null;
  }

  private MemberSpec configure(MemberSpec member, boolean ipv6) {
    placeholders.put("$PORT", Integer.toString(member.clientPort()));
    placeholders.put("$TLS_PORT", Integer.toString(member.peerPort())); // no peer connects
    return member.withFlags(
        substitute(
                "--initial-cluster-token="
                    + CLUSTER_TOKEN
                    + " --initial-cluster="
                    + member.name()
                    + "=http://127.0.0.1:1"
                    + " --initial-advertise-peer-urls=http://127.0.0.1:1"
                    + " --listen-peer-urls=http://127.0.0.1:0 --bcrypt-cost=4"
                    + " --cert-file=$CERT --key-file=$KEY --trusted-ca-file=$CA"
                    + " --listen-client-urls=http://127.0.0.1:$PORT,https://127.0.0.1:$TLS_PORT,"
                    + "unix://$DIR/plain:0,unixs://$DIR/localhost:0"
                    + (ipv6 ? ",http://[::1]:$PORT,https://[::1]:$TLS_PORT" : ""))
            .split(" ", -1));
  }

  /** Sends {@code PATH BODY} to the JSON gateway. */
  JsonElement post(String line) throws IOException, InterruptedException {
    String[] parts = line.split(" ", 2);
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://" + cluster.endpoint(0) + parts[0]))
                .POST(HttpRequest.BodyPublishers.ofString(parts[1]))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
    return JsonParser.parseString(response.body());
  }

  /** Runs a case, and returns its result without what varies between two runs of one tool. */
  Result run(ToolCase toolCase) throws Exception {
    if (toolCase.line().contains("$LEARNER")) {
      var members = post("/v3/cluster/member/list {}").getAsJsonObject().getAsJsonArray("members");
      placeholders.put("$LEARNER", hex(members.get(1).getAsJsonObject().get("ID")));
    }
    List<String> args = new ArrayList<>(toolCase.words().stream().map(this::substitute).toList());
    Map<String, String> env = new HashMap<>();
    while (args.get(0).contains("=")) {
      String[] variable = args.remove(0).split("=", 2);
      env.put(variable[0], variable[1]);
    }
    String program = args.remove(0);
    if (program.equals("etcdctl")
        && !toolCase.line().matches("(?i).*(endpoints|discovery-srv=).*")) {
      env.put("ETCDCTL_ENDPOINTS", cluster.endpoint(0));
    }
    byte[] input = env.getOrDefault("STDIN", "").replace("\\n", "\n").getBytes(UTF_8);
    // A signal needs a process, and a child process inherits the standard streams of the JVM.
    Result result =
        reference || env.containsKey("STOP") || toolCase.line().matches(".*(lock|watch) .* -- .*")
            ? runProcess(program, args, env, input)
            : assertTimeoutPreemptively(TIMEOUT, () -> runInThisJvm(program, args, env, input));
    String out = result.out();
    if (toolCase.line().matches(".*member add.*protobuf.*")) { // The size of a random ID varies.
      out = MemberAddResponse.parseFrom(out.getBytes(ISO_8859_1)).toString();
    }
    return new Result(
        result.exitCode(),
        normalize(
            toolCase.line().contains("protobuf")
                ? out
                : new String(out.getBytes(ISO_8859_1), UTF_8)),
        normalize(NOT_THE_ERROR.matcher(result.err()).replaceAll("")));
  }

  private static Result runInThisJvm(
      String program, List<String> args, Map<String, String> env, byte[] input) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exitCode =
        CtlMain.run(
            ProgramName.valueOf(program.toUpperCase(Locale.ROOT)),
            args.toArray(String[]::new),
            env,
            new CliContext(
                new GlobalOptions(),
                new ByteArrayInputStream(input),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8)));
    return new Result(exitCode, out.toString(ISO_8859_1), err.toString(UTF_8));
  }

  private Result runProcess(
      String program, List<String> args, Map<String, String> env, byte[] input)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(launcher(program));
    command.addAll(args);
    File out = directory.resolve("stdout").toFile();
    File err = directory.resolve("stderr").toFile();
    ProcessBuilder builder = new ProcessBuilder(command).redirectOutput(out).redirectError(err);
    builder.redirectInput(Files.write(directory.resolve("stdin"), input).toFile());
    builder.environment().keySet().retainAll(List.of("PATH"));
    builder.environment().put("LC_ALL", "C.UTF-8");
    builder.environment().putAll(env);
    Process process = builder.start();
    try {
      if (env.containsKey("STOP")) {
        Await.until(
            "the first output",
            TIMEOUT,
            () -> !process.isAlive() || hasPrinted(out, env.get("STOP")));
        process.destroy();
      }
      process.onExit().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
      return new Result(
          process.waitFor(),
          Files.readString(out.toPath(), ISO_8859_1),
          Files.readString(err.toPath()));
    } finally {
      process.destroyForcibly();
    }
  }

  private static boolean hasPrinted(File out, String text) {
    try {
      return Files.readString(out.toPath(), ISO_8859_1).contains(text.replace("\\n", "\n"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<String> launcher(String program) {
    return reference
        ? List.of(EtcdBinaries.directory().resolve(program).toString())
        : List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:+IgnoreUnrecognizedVMOptions",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dio.netty.machineId=02:00:00:00:00:01", // Netty warns on a machine without a network.
            "-Dtidemark.ctl.name=" + program,
            "-cp",
            System.getProperty("java.class.path"),
            CtlMain.class.getName());
  }

  private String substitute(String text) {
    for (Map.Entry<String, String> placeholder : placeholders.entrySet()) {
      text = text.replace(placeholder.getKey(), placeholder.getValue());
    }
    return text;
  }

  /** Masks paths, ports, random IDs, the remaining TTL of a lease, and durations. */
  private String normalize(String text) {
    for (String name : List.of("$RELATIVE", "$DIR")) {
      text = text.replace(substitute(name), name);
    }
    for (String name : List.of("$PORT", "$TLS_PORT")) {
      text = text.replace(substitute(":" + name), ":" + name);
    }
    text =
        LONG_NUMBER
            .matcher(text)
            .replaceAll(
                id ->
                    fixedIds.contains(id.group()) || id.group().startsWith("000")
                        ? id.group()
                        : "RANDOM")
            .replaceAll(" +RANDOM", " RANDOM")
            .replace("  alarm:", " alarm:") // Go's protobuf library varies this between builds.
            .replaceAll("\\b899\\d{3}\\b", "REMAINING");
    return DURATION.matcher(text).find() // The width of a table's column depends on a duration.
        ? DURATION.matcher(text).replaceAll("DURATION").replaceAll("([ ─])\\1+", "$1")
        : text;
  }

  private static String hex(JsonElement id) {
    return Long.toHexString(Long.parseUnsignedLong(id.getAsString()));
  }

  @Override
  public void close() {
    cluster.close();
  }
}
