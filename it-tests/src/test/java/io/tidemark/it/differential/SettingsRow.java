package io.tidemark.it.differential;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** A row of {@code settings.txt}; that file documents the columns. Immutable. */
record SettingsRow(String section, Outcome outcome, String expected, String settings) {
  private static final Pattern ALTERNATIVES = Pattern.compile("<([^<>]*)>");
  private static final Pattern VARIABLE = Pattern.compile("(\\w+)=(.*)");
  private static final String YAML = "yaml";

  /** Which of the two servers start. */
  enum Outcome {
    START,
    REJECT,
    LENIENT,
    STRICT;

    boolean etcdStarts() {
      return this == START || this == STRICT;
    }

    boolean tidemarkStarts() {
      return this == START || this == LENIENT;
    }
  }

  /** The arguments and the environment of a server. */
  record Invocation(List<String> args, Map<String, String> env) {
    ConfigResult readConfig() {
      return MemberConfigReader.read(args.toArray(String[]::new), env);
    }
  }

  static List<SettingsRow> readAll() throws IOException {
    String table;
    try (InputStream in = SettingsRow.class.getResourceAsStream("settings.txt")) {
      table = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
    List<SettingsRow> rows = new ArrayList<>();
    String section = "";
    for (String entry : table.split("\n(?! )", -1)) {
      if (entry.startsWith("[")) {
        section = entry.substring(1, entry.length() - 1);
      } else if (!entry.isEmpty() && !entry.startsWith("#")) {
        String[] columns = entry.replace("\n    ", "\n").split("\\|", 3);
        Outcome outcome = Outcome.valueOf(columns[0].strip().toUpperCase(Locale.ROOT));
        for (String settings : expand(columns[2].strip()).toList()) {
          rows.add(new SettingsRow(section, outcome, columns[1].strip(), settings));
        }
      }
    }
    return rows;
  }

  private static Stream<String> expand(String text) {
    Matcher group = ALTERNATIVES.matcher(text);
    if (!group.find()) {
      return Stream.of(text);
    }
    return Arrays.stream(group.group(1).split(";", -1))
        .flatMap(
            one -> expand(text.substring(0, group.start()) + one + text.substring(group.end())));
  }

  /** Creates the PEM files in {@code directory} and returns the placeholders that rows share. */
  static Map<String, String> sharedPlaceholders(Path directory) {
    TestCertificateAuthority ca = new TestCertificateAuthority(directory, "ca");
    TestCertificateAuthority.Identity member = ca.issue("member");
    Map<String, String> placeholders = new HashMap<>();
    placeholders.put("$CA", ca.certificate().toString());
    placeholders.put("$CERT", member.certificate().toString());
    placeholders.put("$KEY", member.key().toString());
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress("198.51.100.1", 9)); // sends nothing
      placeholders.put("$HOST", socket.getLocalAddress().getHostAddress());
    } catch (IOException e) {
      // The rows with $HOST are skipped.
    }
    return placeholders;
  }

  /**
   * Substitutes the placeholders. Skips the test if the row needs {@code $HOST} and the host's
   * address is unknown.
   */
  SettingsRow replace(Map<String, String> placeholders) {
    Assumptions.assumeTrue(
        placeholders.containsKey("$HOST") || !(expected + settings).contains("$HOST"),
        "this machine has no default route");
    Pattern keys =
        Pattern.compile(
            String.join("|", placeholders.keySet().stream().map(Pattern::quote).toList()));
    List<String> replaced =
        Stream.of(expected, settings)
            .map(text ->
                keys.matcher(text)
                    .replaceAll(key -> Matcher.quoteReplacement(placeholders.get(key.group()))))
            .toList();
    return new SettingsRow(section, outcome, replaced.get(0), replaced.get(1));
  }

  /**
   * Builds the command line, and writes the configuration file for a YAML row.
   *
   * @param directory the value of {@code $DIR}, and the parent of the data directory
   * @param defaults flag names and values to add unless the row mentions the flag
   */
  Invocation invocation(Path directory, Map<String, String> defaults) throws IOException {
    Map<String, String> added = new HashMap<>(defaults);
    added.put("data-dir", directory.resolve("data").toString());
    added.keySet().removeIf(settings::contains);
    String text = settings.replace("$DIR", directory.toString());
    if (text.startsWith(YAML)) {
      StringBuilder yaml = new StringBuilder();
      String body = text.substring(YAML.length()).strip();
      if (!body.startsWith("{")) {
        added.forEach((key, value) -> yaml.append(key).append(": ").append(value).append('\n'));
      }
      Path file = Files.writeString(directory.resolve("config.yaml"), yaml + body + "\n");
      return new Invocation(List.of("--config-file=" + file), Map.of());
    }
    List<String> args = new ArrayList<>();
    Map<String, String> env = new HashMap<>();
    added.forEach((flag, value) -> args.add("--" + flag + "=" + value));
    boolean inEnvironment = true;
    for (String token : text.split("\\s+", -1)) {
      Matcher variable = VARIABLE.matcher(token);
      inEnvironment &= variable.matches();
      if (inEnvironment) {
        env.put(variable.group(1), variable.group(2));
      } else if (!token.isEmpty()) {
        args.add(token);
      }
    }
    return new Invocation(args, env);
  }

  @Override
  public String toString() {
    return outcome + " " + settings.replace('\n', ' ');
  }
}
