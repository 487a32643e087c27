package io.tidemark.clusterconfig;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Loads {@link FlagValues} from the configuration file if one is given, and otherwise from the
 * environment and the command line. Flags override environment variables.
 */
final class FlagValuesLoader {
  /** Ends the warning about an ignored flag whose purpose can be achieved in another way. */
  private static final Map<String, String> ALTERNATIVES =
      Map.of(
          "enable-pprof",
          "; use jcmd for thread dumps (Thread.print), heap histograms (GC.class_histogram) and"
              + " profiles (JFR.start)");

  private static final Set<String> NON_FLAG_ENV_VARS =
      Set.of("ETCD_COMPAT_VERSION", "ETCD_UNSUPPORTED_ARCH");

  private static final Set<String> RECOVERY_FLAGS =
      Set.of("force-new-cluster", "force-new-cluster-bump-revision");

  private final ParsedArgs args;
  private final FlagValues flags = new FlagValues();

  FlagValuesLoader(ParsedArgs args) {
    this.args = args;
  }

  FlagValues load(Map<String, String> env) {
    args.errors().forEach(flags::addError);
    String file =
        args.values().getOrDefault("config-file", env.getOrDefault("ETCD_CONFIG_FILE", ""));
    if (file.isEmpty()) {
      readEnvironment(env);
      readArgs();
      for (DependentFlags group : DependentFlags.values()) {
        group.discardUnusedVariables(flags);
      }
    } else {
      flags.setFromFile();
      new ConfigFileParser(file, flags).parse();
      rejectIgnoredRootPassword(env);
      Set<String> ignored = new HashSet<>(args.values().keySet());
      ignored.remove("config-file");
      // Lets `recover` leave the file as it is. etcd's flag alone is ignored, as in etcd.
      if (ignored.containsAll(RECOVERY_FLAGS)) {
        RECOVERY_FLAGS.forEach(name ->
            flags.assign(name, Objects.requireNonNull(args.values().get(name)), "flag -" + name));
        ignored.removeAll(RECOVERY_FLAGS);
      }
      if (!ignored.isEmpty()) {
        flags.addWarning(
            "loaded server configuration from "
                + file
                + ", other command line flags and environment variables are ignored");
      }
    }
    flags.rejectUndecodableValues();
    reportUnsupportedFlags();
    return flags;
  }

  /** Ignoring the password would leave a cluster open that its operator meant to protect. */
  private void rejectIgnoredRootPassword(Map<String, String> env) {
    boolean inFile = flags.isSet("root-password") || flags.isSet("root-password-file");
    for (String name : List.of("root-password", "root-password-file")) {
      String variable = Objects.requireNonNull(FlagRegistry.INSTANCE.find(name)).envVarName();
      if (args.values().containsKey(name)
          || (!inFile && !env.getOrDefault(variable, "").isEmpty())) {
        flags.addError(
            "--%1$s and %2$s cannot be combined with --config-file; set %1$s in the file"
                .formatted(name, variable));
      }
    }
  }

  private void readEnvironment(Map<String, String> env) {
    Map<String, Flag> known = new TreeMap<>();
    for (Flag flag : FlagRegistry.INSTANCE.all()) {
      known.put(flag.envVarName(), flag);
    }
    new TreeMap<>(env)
        .forEach((variable, value) -> {
          if (!variable.startsWith("ETCD_") || value.isEmpty()) {
            return;
          }
          Flag flag = known.get(variable.replace("ETCD_EXPERIMENTAL_", "ETCD_"));
          if (flag != null) {
            // If both ETCD_X and its old name ETCD_EXPERIMENTAL_X are set, ETCD_X wins.
            if (variable.equals(flag.envVarName()) || !flags.isSet(flag.name())) {
              flags.assign(flag.name(), value, variable);
            }
          } else if (!NON_FLAG_ENV_VARS.contains(variable)) {
            flags.addWarning("unrecognized environment variable: " + UnknownNames.show(variable));
          }
        });
  }

  private void readArgs() {
    args.values()
        .forEach((typedName, value) -> {
          Flag flag = FlagRegistry.INSTANCE.find(typedName);
          if (flag == null) {
            flags.addWarning("--" + typedName + " is obsolete and has no effect");
            return;
          }
          if (flags.source(flag.name()).equals(flag.envVarName())) {
            flags.addWarning(
                "recognized environment variable "
                    + flag.envVarName()
                    + ", but unused: shadowed by corresponding flag");
          }
          if (!flag.name().equals(typedName)) {
            flags.addWarning("--" + typedName + " is the former name of --" + flag.name());
          }
          flags.assign(flag.name(), value, "flag -" + typedName);
        });
  }

  private void reportUnsupportedFlags() {
    for (Flag flag : FlagRegistry.INSTANCE.all()) {
      if (flag.support() == Flag.Support.IGNORED && flags.differsFromDefault(flag.name())) {
        String alternative = ALTERNATIVES.getOrDefault(flag.name(), "");
        flags.addWarning("--" + flag.name() + " is accepted but has no effect" + alternative);
      }
    }
  }
}
