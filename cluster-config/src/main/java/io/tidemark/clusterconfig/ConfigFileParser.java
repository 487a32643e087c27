package io.tidemark.clusterconfig;

import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Parses the YAML file given by {@code --config-file}. Top-level keys are flag names. Nested keys
 * are mapped to flags: for example, {@code cert-file} under {@code peer-transport-security} sets
 * {@code --peer-cert-file}. It reads the YAML nodes, which hold each scalar as typed.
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

  private static final Set<Tag> SCALAR_TAGS =
      Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.NULL, Tag.MERGE);

  private final String file;
  private final FlagValues flags;

  /** Parsed last, because their effect depends on the other keys. */
  private final Map<TopLevelTlsKeys, Map<String, Node>> topLevelTls =
      new EnumMap<>(TopLevelTlsKeys.class);

  ConfigFileParser(String file, FlagValues flags) {
    this.file = file;
    this.flags = flags;
  }

  void parse() {
    Node root;
    try {
      root = YamlDocument.read(Path.of(file)).orElse(null);
    } catch (IOException | InvalidPathException e) {
      flags.addError("cannot read configuration file " + file + ": " + e);
      return;
    } catch (YamlDocument.SyntaxException e) {
      flags.addError("error parsing configuration file " + file + ": " + e.getMessage());
      return;
    }
    if (root == null || isNull(root)) {
      return;
    }
    if (!(root instanceof MappingNode)) {
      flags.addError("error parsing configuration file " + file + ": not a mapping");
      return;
    }
    forEachKey("", root, this::parseTopLevelKey);
    topLevelTls.forEach(this::parseTopLevelTls);
  }

  private void parseTopLevelTls(TopLevelTlsKeys port, Map<String, Node> entries) {
    boolean needed = port.areNeeded(flags);
    entries.forEach((key, value) -> {
      if (needed) {
        assign(key, key, value);
      } else if (!isNull(value)) {
        flags.addHint(
            "%s in %s is ignored, as in etcd; TLS settings belong in the block %s"
                .formatted(key, file, port.block()));
      }
    });
  }

  /** Normalizes a key, because Go matches keys case-insensitively. */
  static String lowerCase(Object key) {
    return String.valueOf(key).toLowerCase(Locale.ROOT);
  }

  private void parseTopLevelKey(String key, Node value) {
    TopLevelTlsKeys port = TopLevelTlsKeys.of(key).orElse(null);
    if (port != null) {
      topLevelTls.computeIfAbsent(port, unused -> new LinkedHashMap<>()).put(key, value);
    } else if (key.equals("client-transport-security")) {
      parseSecurityBlock(key, value, "", "client-");
    } else if (key.equals("peer-transport-security")) {
      parseSecurityBlock(key, value, "peer-", "peer-");
    } else if (key.equals("discovery-config")) {
      parseDiscovery(key, value);
    } else if (!key.equals("initial-cluster")
        || !(value instanceof ScalarNode scalar)
        || !FlagRegistry.ETCD_DEFAULT_INITIAL_CLUSTER.equals(scalar.getValue())) {
      assign(key, key, value);
    }
  }

  /** Flattens etcd's nested {@code discovery-config} sections into {@code --discovery-*} flags. */
  private void parseDiscovery(String path, Node value) {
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
  private void parseSecurityBlock(String block, Node value, String prefix, String side) {
    forEachKey(
        block,
        value,
        (key, setting) -> {
          String renamed = RENAMED_SECURITY_KEYS.get(key);
          assign(block + "." + key, renamed == null ? prefix + key : side + renamed, setting);
        });
  }

  private void forEachKey(String path, Node section, BiConsumer<String, Node> action) {
    if (section instanceof MappingNode mapping) {
      // As in etcd, a repeated key replaces the earlier one, also if its value is a block or null.
      Map<String, Node> entries = new LinkedHashMap<>();
      for (NodeTuple entry : mapping.getValue()) {
        String key = entry.getKeyNode() instanceof ScalarNode scalar ? scalar.getValue() : "?";
        if (mapping.getFlowStyle() == FlowStyle.FLOW && isNull(entry.getValueNode())) {
          // In {password: a,b}, the rest of the value is such a key, so no message may name it.
          entries.remove(key);
        } else {
          entries.put(key, entry.getValueNode());
        }
      }
      entries.forEach((key, value) -> action.accept(lowerCase(key), value));
    } else if (!isNull(section)) {
      flags.addError(path + " in " + file + ": not a mapping");
    }
  }

  private void assign(String displayKey, String name, Node value) {
    Flag flag = FlagRegistry.INSTANCE.find(name);
    if (flag == null || name.equals("config-file")) {
      flags.addHint("unrecognized key in " + file + ": " + UnknownNames.show(displayKey));
      return;
    }
    // YAML reads a password that begins with # as a comment, which would leave the cluster open.
    if (name.equals("root-password")
        && value instanceof ScalarNode password
        && password.isPlain()
        && !hidesText(password)
        && (password.getValue().isEmpty() || password.getAnchor().isPresent())) {
      flags.addError(
          "invalid value for root-password in "
              + file
              + ": YAML reads # as a comment and & as an anchor; put the value in single quotes, or"
              + " remove the key for no password");
      return;
    }
    // If both "x" and its old name "experimental-x" are set, "x" wins.
    if (isNull(value) || (!name.equals(flag.name()) && flags.isSet(flag.name()))) {
      return;
    }
    String source = displayKey + " in " + file;
    List<String> texts = new ArrayList<>();
    for (Node item : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
      if (!(item instanceof ScalarNode scalar)) {
        String found = item instanceof MappingNode ? "mapping" : "list in a list";
        flags.addError("invalid value for " + source + ": unexpected " + found);
        return;
      }
      if (hidesText(scalar)) {
        flags.addError(
            "invalid value for "
                + source
                + ": YAML reads ! as a tag and & as an anchor; put the value in single quotes");
        return;
      }
      texts.add(YamlScalars.toFlagValue(flag, scalar.getValue(), scalar.isPlain()));
    }
    if (texts.stream().allMatch(String::isEmpty)) {
      return;
    }
    if (value instanceof SequenceNode) {
      flags.assignList(flag.name(), texts, source);
    } else {
      flags.assign(flag.name(), texts.get(0), source);
    }
  }

  /** Returns whether YAML took the start of a value, as in the password {@code !abc}, as syntax. */
  private static boolean hidesText(ScalarNode scalar) {
    return !SCALAR_TAGS.contains(scalar.getTag())
        || (scalar.isPlain() && scalar.getValue().isEmpty() && scalar.getAnchor().isPresent());
  }

  private static boolean isNull(Node node) {
    return node instanceof ScalarNode scalar
        && scalar.getTag().equals(Tag.NULL)
        && !hidesText(scalar);
  }
}
