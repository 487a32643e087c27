package io.tidemark.clusterconfig;

import java.util.List;
import java.util.Map;

/**
 * Reads a member's configuration with etcd's precedence: a flag overrides its {@code ETCD_*}
 * environment variable, which overrides the default. With {@code --config-file} (or {@code
 * ETCD_CONFIG_FILE}), only the file is used.
 *
 * <p>Thread-safe. Blocks while reading the configuration file, and on DNS for up to 30 s if this
 * member's {@code --initial-cluster} entry and its advertised peer URLs have different hosts.
 * Invalid input never throws; errors are collected in {@link ConfigResult.Invalid}.
 */
public final class MemberConfigReader {
  private MemberConfigReader() {}

  /**
   * Reads and validates the configuration.
   *
   * @param args the command-line arguments, without the program name
   * @param env the process environment
   */
  public static ConfigResult read(String[] args, Map<String, String> env) {
    if (args.length > 0 && List.of("gateway", "grpc-proxy").contains(args[0])) {
      return new ConfigResult.Invalid(
          List.of(
              "`etcd %s` is not included; run it with etcd's own binary, which works in front of Tidemark."
                      .formatted(args[0])
                  + " To scale reads and watches, add read replicas (--read-replica)"),
          List.of());
    }
    ParsedArgs parsedArgs = ParsedArgs.parse(args);
    if (parsedArgs.helpRequested()) {
      return new ConfigResult.Help(FlagRegistry.INSTANCE.helpText());
    }
    if (parsedArgs.versionRequested()) {
      return new ConfigResult.Version();
    }
    return MemberConfigFactory.create(new FlagValuesLoader(parsedArgs).load(env));
  }
}
