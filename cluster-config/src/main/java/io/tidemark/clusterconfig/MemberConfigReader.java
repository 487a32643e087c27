package io.tidemark.clusterconfig;

import java.util.Map;

/**
 * Reads a member's configuration as etcd does: a flag beats its {@code ETCD_*} variable, which
 * beats the default; with {@code --config-file} (or {@code ETCD_CONFIG_FILE}) the file alone
 * counts.
 *
 * <p>Any thread. Blocks on the configuration file, and on DNS for up to 30 s if this member's entry
 * of {@code --initial-cluster} and its advertised peer URLs name different hosts. Never throws for
 * what the user typed: problems are collected in {@link ConfigResult.Invalid}.
 */
public final class MemberConfigReader {
  private MemberConfigReader() {}

  /**
   * Reads and checks the configuration.
   *
   * @param args the command line without the program's name
   * @param env the process environment
   */
  public static ConfigResult read(String[] args, Map<String, String> env) {
    ParsedArgs parsedArgs = ParsedArgs.parse(args);
    if (parsedArgs.helpRequested()) {
      return new ConfigResult.Help(HelpText.render(FlagRegistry.INSTANCE));
    }
    if (parsedArgs.versionRequested()) {
      return new ConfigResult.Version();
    }
    FlagValuesLoader loader = new FlagValuesLoader(parsedArgs);
    FlagValues flags = loader.load(env);
    return MemberConfigFactory.create(flags);
  }
}
