package io.tidemark.ctl;

import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The names under which the command-line client is installed. */
public enum ProgramName {
  TIDEMARKCTL,
  /** Has only the commands that work on files. */
  ETCDUTL;

  private static final Map<String, String> TIDEMARKCTL_ALTERNATIVES =
      Map.of(
          "check", "use etcd's own etcdctl, which works with Tidemark",
          "make-mirror", "use etcd's own etcdctl, which works with Tidemark");

  private static final Map<String, String> ETCDUTL_ALTERNATIVES =
      Map.of(
          "hashkv", "run 'etcdctl endpoint hashkv' against a running member",
          "migrate", "run 'etcdctl downgrade enable' before installing an earlier release");

  /** Returns the name of the executable. */
  String executable() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns what replaces a command that only etcd's tool has, or null for any other word. */
  @Nullable String alternativeTo(String command) {
    return (this == ETCDUTL ? ETCDUTL_ALTERNATIVES : TIDEMARKCTL_ALTERNATIVES).get(command);
  }
}
