package io.tidemark.it.reference;

import static io.tidemark.it.reference.Reflection.call;
import static io.tidemark.it.reference.Reflection.field;

import java.util.List;
import java.util.Map;

/** Generates the tables of the member's flags, in the order of {@code --help}. */
final class FlagReference {
  /** The heading of each section, by the first flag in it. */
  private static final Map<String, String> SECTIONS =
      Map.ofEntries(
          Map.entry("name", "Member"),
          Map.entry("listen-client-urls", "Addresses"),
          Map.entry("initial-cluster", "Clustering"),
          Map.entry("discovery-srv", "Discovery"),
          Map.entry("heartbeat-interval", "Raft"),
          Map.entry("auto-compaction-mode", "Compaction"),
          Map.entry("quota-backend-bytes", "Limits and keepalive"),
          Map.entry("cert-file", "Client TLS"),
          Map.entry("auth-token", "Authentication"),
          Map.entry("peer-cert-file", "Peer TLS"),
          Map.entry("cors", "HTTP"),
          Map.entry("log-level", "Logging"),
          Map.entry("watch-progress-notify-interval", "Progress notifications and warnings"),
          Map.entry("corrupt-check-time", "Corruption checks"),
          Map.entry("enable-distributed-tracing", "Tracing"),
          Map.entry("backup-url", "Continuous backup"));

  private FlagReference() {}

  static String supported() throws ReflectiveOperationException {
    StringBuilder text = new StringBuilder();
    for (Object flag : flags()) {
      String section = SECTIONS.get(string(flag, "name"));
      if (section != null) {
        text.append("\n### ").append(section).append("\n\n");
        text.append(Markdown.header("Flag and variable", "Default", "Description"));
      }
      if (!isIgnored(flag)) {
        text.append(
            Markdown.row(
                name(flag) + "<br>" + variable(flag),
                Markdown.code(string(flag, "defaultValue")),
                Markdown.text(string(flag, "usage"))));
      }
    }
    return text.toString();
  }

  static String ignored() throws ReflectiveOperationException {
    StringBuilder text = new StringBuilder(Markdown.header("Flag", "Variable"));
    for (Object flag : flags()) {
      if (isIgnored(flag)) {
        text.append(Markdown.row(name(flag), variable(flag)));
      }
    }
    return text.toString();
  }

  static String defaultValue(String name) throws ReflectiveOperationException {
    return string(call(registry(), "find", name), "defaultValue");
  }

  private static Object registry() throws ReflectiveOperationException {
    return field(Reflection.type("clusterconfig.FlagRegistry"), "INSTANCE");
  }

  private static List<?> flags() throws ReflectiveOperationException {
    return (List<?>) call(registry(), "all");
  }

  private static boolean isIgnored(Object flag) throws ReflectiveOperationException {
    return string(flag, "support").equals("IGNORED");
  }

  private static String name(Object flag) throws ReflectiveOperationException {
    return Markdown.code("--" + string(flag, "name"));
  }

  private static String variable(Object flag) throws ReflectiveOperationException {
    return Markdown.code(string(flag, "envVarName"));
  }

  private static String string(Object flag, String accessor) throws ReflectiveOperationException {
    return String.valueOf(call(flag, accessor));
  }
}
