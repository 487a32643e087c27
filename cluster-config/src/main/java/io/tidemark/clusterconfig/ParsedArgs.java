package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.GoBool;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The command line, parsed by the rules of Go's {@code flag} package: one or two dashes, {@code
 * --flag=value} or {@code --flag value}, and a bare {@code --flag} for booleans. The last
 * occurrence of a flag wins. Values are not validated here.
 *
 * @param values raw values by flag name as typed
 * @param errors syntax errors and unknown flags
 */
record ParsedArgs(
    Map<String, String> values,
    List<String> errors,
    boolean helpRequested,
    boolean versionRequested) {

  static ParsedArgs parse(String[] args) {
    Map<String, String> values = new LinkedHashMap<>();
    List<String> errors = new ArrayList<>();
    boolean help = false;
    boolean version = false;
    int at = 0;
    while (at < args.length) {
      String arg = args[at++];
      if (arg.equals("--")) {
        break;
      }
      if (arg.length() < 2 || arg.charAt(0) != '-') {
        errors.add("'" + arg + "' is not a valid flag");
        continue;
      }
      String body = arg.substring(arg.startsWith("--") ? 2 : 1);
      int equals = body.indexOf('=');
      String name = equals < 0 ? body : body.substring(0, equals);
      if (name.isEmpty() || name.startsWith("-")) {
        errors.add("bad flag syntax: " + arg);
        continue;
      }
      if (name.equals("help") || name.equals("h")) {
        help = true;
        continue;
      }
      if (name.equals("version")) {
        version = equals < 0 || GoBool.parse(body.substring(equals + 1)).orElse(true);
        continue;
      }
      Flag flag = FlagRegistry.INSTANCE.find(name);
      if (FlagRegistry.OBSOLETE_FLAGS.contains(name)) {
        values.put(name, "");
      } else if (flag == null) {
        errors.add("flag provided but not defined: -" + name + suggestion(name));
        // Skip the next argument if it has no dash: it is the unknown flag's value.
        at = equals < 0 && at < args.length && !args[at].startsWith("-") ? at + 1 : at;
      } else if (equals >= 0) {
        values.put(name, body.substring(equals + 1));
      } else if (flag.kind() == Flag.Kind.BOOL) {
        values.put(name, "true");
      } else if (at < args.length) {
        values.put(name, args[at++]);
      } else {
        errors.add("flag needs an argument: -" + name);
      }
    }
    while (at < args.length) {
      errors.add("'" + args[at++] + "' is not a valid flag");
    }
    return new ParsedArgs(values, errors, help, version);
  }

  private static String suggestion(String typed) {
    return Spelling.closest(typed, FlagRegistry.INSTANCE.all().stream().map(Flag::name).toList())
        .map(name -> "; did you mean --" + name + "?")
        .orElse("");
  }
}
