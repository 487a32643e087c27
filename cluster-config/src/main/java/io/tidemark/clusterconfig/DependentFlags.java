package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.GoBool;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Tidemark's own flags that have an effect only together with another flag. */
enum DependentFlags {
  BACKUP("backup-url", "backup-key-file,backup-interval,backup-snapshot-interval,backup-retention"),
  RESTORE(
      "restore-url", "restore-key-file,restore-timeline,restore-to-revision,restore-bump-revision"),
  STANDBY(
      "standby-of",
      "standby-cacert,standby-cert,standby-key,standby-user,standby-password,standby-password-file"),
  AUDIT_LOG("audit-log-path", "audit-log-level,audit-log-rotation-config-json"),
  AUTOPILOT("autopilot", "instance-id,read-replica"),
  FORCE_NEW_CLUSTER("force-new-cluster", "force-new-cluster-bump-revision");

  private final String required;
  private final String dependents;

  DependentFlags(String required, String dependents) {
    this.required = required;
    this.dependents = dependents;
  }

  /** Returns whether the flag that the others depend on is set. */
  boolean isEnabled(FlagValues flags) {
    String value = flags.string(required);
    return flag(required).kind() == Flag.Kind.BOOL
        ? GoBool.parse(value).orElse(false)
        : !value.isEmpty();
  }

  /**
   * Discards the values from the environment that would have no effect. etcd ignores these names,
   * so the scripts around it use them for their own purposes, as in ETCD_BACKUP_INTERVAL=daily.
   */
  void discardUnusedVariables(FlagValues flags) {
    for (String name : unused(flags)) {
      String source = flags.source(name);
      if (source.startsWith("ETCD_")) {
        flags.addWarning(
            source + " is ignored without " + flag(required).envVarName() + " or --" + required);
        flags.unset(name);
      }
    }
  }

  /** Records an error for each flag that is set but would have no effect. */
  void rejectUnused(FlagValues flags) {
    unused(flags).forEach(name -> flags.addError("--" + name + " requires --" + required));
  }

  private List<String> unused(FlagValues flags) {
    return isEnabled(flags)
        ? List.of()
        : Stream.of(dependents.split(",", -1)).filter(flags::differsFromDefault).toList();
  }

  private static Flag flag(String name) {
    return Objects.requireNonNull(FlagRegistry.INSTANCE.find(name));
  }
}
