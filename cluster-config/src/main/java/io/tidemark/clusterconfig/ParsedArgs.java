package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.GoBool;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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
    return new Parser(args).parse();
  }

  /** Names a stray argument by its position, because it may be a part of an unquoted password. */
  private static final class Parser {
    private final String[] args;
    private final Map<String, String> values = new LinkedHashMap<>();
    private final List<String> errors = new ArrayList<>();
    private boolean help;
    private boolean version;

    /** The index of the next argument, which is the position of the current one. */
    private int at;

    /** Whether the current argument may be a secret, or the rest of one, despite its dash. */
    private boolean afterSecret;

    Parser(String[] args) {
      this.args = args;
    }

    ParsedArgs parse() {
      boolean flagsEnded = false;
      while (at < args.length) {
        String arg = args[at++];
        if (flagsEnded || arg.length() < 2 || arg.charAt(0) != '-') {
          errors.add(
              "argument "
                  + at
                  + " is not a valid flag; write --flag=value, and quote a value that has spaces");
        } else if (arg.equals("--")) {
          flagsEnded = true;
        } else {
          parseFlag(arg);
        }
      }
      return new ParsedArgs(values, errors, help, version);
    }

    private void parseFlag(String arg) {
      String[] parts = split(arg);
      String name = parts[0];
      String value = parts.length > 1 ? parts[1] : null;
      Flag flag = FlagRegistry.INSTANCE.find(name);
      if (name.isEmpty() || name.startsWith("-")) {
        errors.add("bad flag syntax in argument " + at + "; write --flag=value");
      } else if (name.equals("help") || name.equals("h")) {
        help = true;
      } else if (name.equals("version")) {
        version = value == null || GoBool.parse(value).orElse(true);
      } else if (FlagRegistry.OBSOLETE_FLAGS.contains(name)) {
        values.put(name, "");
      } else if (flag == null) {
        rejectUnknown(arg, name, value != null);
      } else {
        afterSecret = flag.isSecret();
        assign(flag, name, value);
      }
    }

    private void assign(Flag flag, String name, @Nullable String value) {
      if (value != null) {
        values.put(name, value);
      } else if (flag.kind() == Flag.Kind.BOOL) {
        values.put(name, "true");
      } else if (at < args.length && !isSecretFlag(args[at])) {
        values.put(name, args[at++]);
      } else {
        errors.add("flag needs an argument: -" + name);
      }
    }

    private void rejectUnknown(String arg, String name, boolean hasValue) {
      Optional<String> meant = UnknownNames.closestFlag(name);
      boolean mayBeSecret =
          afterSecret && meant.isEmpty() && !arg.matches("(?s)--[a-z]+-[a-z0-9-]+(=.*)?");
      errors.add(
          "flag provided but not defined: "
              + (mayBeSecret ? "argument " + at : "-" + UnknownNames.show(name))
              + meant.map(flag -> "; did you mean --" + flag + "?").orElse(""));
      afterSecret = mayBeSecret || !hasValue || isSecretFlag("-" + meant.orElse(""));
      // Skip the next argument if it has no dash: it is the unknown flag's value.
      if (!hasValue && at < args.length && !args[at].startsWith("-")) {
        at++;
      }
    }

    /**
     * After {@code --name $EMPTY}, Go would take such a flag as the name, which the member logs and
     * publishes.
     */
    private static boolean isSecretFlag(String arg) {
      Flag flag = arg.startsWith("-") ? FlagRegistry.INSTANCE.find(split(arg)[0]) : null;
      return flag != null && flag.isSecret();
    }

    /** Returns the name of a flag, and its value if it has one. */
    private static String[] split(String arg) {
      return arg.substring(arg.startsWith("--") ? 2 : 1).split("=", 2);
    }
  }
}
