package io.tidemark.clusterconfig;

import java.io.IOException;
import java.io.Reader;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Iterator;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Parses the YAML file given by {@code --config-file}. Top-level keys are flag names. Nested keys
 * are mapped to flags: for example, {@code cert-file} under {@code peer-transport-security} sets
 * {@code --peer-cert-file}. A duration given as a plain number is in nanoseconds.
 */
final class ConfigFileParser {
  /**
   * The keys of a transport security block whose flag has another name, without the flag's {@code
   * client-} or {@code peer-} prefix.
   */
  private static final Map<String, String> RENAMED_SECURITY_KEYS =
      Map.of(
          "allowed-cn", "cert-allowed-cn",
          "allowed-hostname", "cert-allowed-hostname",
          "allowed-cns", "cert-allowed-cn",
          "allowed-hostnames", "cert-allowed-hostname",
          "crl-file", "crl-file",
          "skip-client-san-verification", "skip-client-san-verification");

  private static final Set<String> DISCOVERY_SECTIONS =
      Set.of(
          "discovery-config",
          "discovery-config.client",
          "discovery-config.client.secure",
          "discovery-config.client.auth");

  private final String file;
  private final FlagValues flags;

  ConfigFileParser(String file, FlagValues flags) {
    this.file = file;
    this.flags = flags;
  }

  void parse() {
    Object root;
    try (Reader reader = Files.newBufferedReader(Path.of(file))) {
      Iterator<Object> documents =
          new Yaml(new TimestampAsStringConstructor()).loadAll(reader).iterator();
      root = documents.hasNext() ? documents.next() : null;
    } catch (IOException | InvalidPathException e) {
      flags.addError("cannot read configuration file " + file + ": " + e);
      return;
    } catch (YAMLException e) {
      flags.addError("error parsing configuration file " + file + ": " + e.getMessage());
      return;
    }
    if (root == null) {
      return;
    }
    if (!(root instanceof Map<?, ?> entries)) {
      flags.addError("error parsing configuration file " + file + ": not a mapping");
      return;
    }
    entries.forEach((key, value) -> parseTopLevelKey(lowerCase(key), value));
  }

  /** Normalizes a key, because Go matches keys case-insensitively. */
  static String lowerCase(Object key) {
    return String.valueOf(key).toLowerCase(Locale.ROOT);
  }

  private void parseTopLevelKey(String key, @Nullable Object value) {
    if (key.equals("client-transport-security")) {
      parseSecurityBlock(key, value, "", "client-");
    } else if (key.equals("peer-transport-security")) {
      parseSecurityBlock(key, value, "peer-", "peer-");
    } else if (key.equals("discovery-config")) {
      parseDiscovery(key, value);
    } else if (!key.equals("initial-cluster")
        || !FlagRegistry.ETCD_DEFAULT_INITIAL_CLUSTER.equals(value)) {
      assign(key, key, value);
    }
  }

  /** Flattens etcd's nested {@code discovery-config} sections into {@code --discovery-*} flags. */
  private void parseDiscovery(String path, @Nullable Object value) {
    if (!DISCOVERY_SECTIONS.contains(path)) {
      String key = path.substring(path.lastIndexOf('.') + 1).replace("username", "user");
      // auth.token must not set --discovery-token. Keep its full path, so that it is reported as an
      // unrecognized key.
      String name = path.endsWith(".auth.token") ? path : "discovery-" + key;
      assign(path, key.startsWith("discovery-") ? key : name, value);
    } else {
      forEachKey(path, value, (key, setting) -> parseDiscovery(path + "." + key, setting));
    }
  }

  /**
   * Maps a key to {@code side} and its flag's name if it is renamed, or else adds {@code prefix}.
   */
  private void parseSecurityBlock(
      String block, @Nullable Object value, String prefix, String side) {
    forEachKey(
        block,
        value,
        (key, setting) -> {
          String renamed = RENAMED_SECURITY_KEYS.get(key);
          assign(block + "." + key, renamed == null ? prefix + key : side + renamed, setting);
        });
  }

  private void forEachKey(
      String path, @Nullable Object section, BiConsumer<String, @Nullable Object> action) {
    if (section instanceof Map<?, ?> entries) {
      entries.forEach((key, value) -> action.accept(lowerCase(key), value));
    } else if (section != null) {
      flags.addError(path + " in " + file + ": not a mapping");
    }
  }

  private void assign(String displayKey, String name, @Nullable Object value) {
    Flag flag = FlagRegistry.INSTANCE.find(name);
    if (flag == null || name.equals("config-file")) {
      flags.addHint("unrecognized key in " + file + ": " + displayKey);
      return;
    }
    // If both "x" and its old name "experimental-x" are set, "x" wins.
    if (value == null || (!name.equals(flag.name()) && flags.isSet(flag.name()))) {
      return;
    }
    if (value instanceof Map) {
      flags.addError("invalid value for " + displayKey + " in " + file + ": unexpected mapping");
      return;
    }
    String text = toFlagValue(flag, value);
    if (!text.isEmpty()) {
      flags.assign(flag.name(), text, displayKey + " in " + file);
    }
  }

  private static String toFlagValue(Flag flag, Object value) {
    if (value instanceof Collection<?> items) {
      return items.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
    if (value instanceof Number number && flag.kind() == Flag.Kind.DURATION) {
      return number.longValue() + "ns";
    }
    if (value instanceof Double number && Double.isFinite(number)) {
      // Helm renders large integers as 8.589934592e+09; convert them back to plain digits.
      return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }
    String text = String.valueOf(value);
    if (flag.kind() == Flag.Kind.BOOL && text.matches("[yYnN]")) {
      // YAML 1.1 and etcd treat "y" and "n" as booleans, but SnakeYAML does not.
      return String.valueOf(text.equalsIgnoreCase("y"));
    }
    return text;
  }

  /**
   * Keeps YAML timestamps as strings. Otherwise a name or token that looks like a date would be
   * reformatted in the local time zone.
   */
  private static final class TimestampAsStringConstructor extends SafeConstructor {
    TimestampAsStringConstructor() {
      super(new LoaderOptions());
      yamlConstructors.put(Tag.TIMESTAMP, new ConstructYamlStr());
    }
  }
}
