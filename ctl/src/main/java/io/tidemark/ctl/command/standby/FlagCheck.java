package io.tidemark.ctl.command.standby;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfigReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Tells what a member would say to the command line of an etcd. Stateless. */
final class FlagCheck {
  /** These describe one machine, and the standby's members have their own. */
  private static final Pattern LOCAL =
      Pattern.compile(
          "--?(name|initial-.*|discovery.*|log-.*|auth-token|.*-(file|dir|urls|auto-tls|cert-auth))(=.*)?");

  private static final Pattern CHANGES_A_LIMIT =
      Pattern.compile(
          "--?(max-request-bytes|max-txn-ops|quota-backend-bytes|auto-compaction-.*)=.*");

  private FlagCheck() {}

  /**
   * Returns the findings for a member's flags.
   *
   * @param debugVars the body of its {@code /debug/vars}, or null if it has none
   */
  static List<String> findings(@Nullable String debugVars) {
    List<String> flags = debugVars == null ? List.of() : portableFlags(commandLine(debugVars));
    List<String> findings = new ArrayList<>();
    switch (MemberConfigReader.read(flags.toArray(String[]::new), Map.of())) {
      case ConfigResult.Valid(_, List<String> warnings) -> findings.addAll(warnings);
      case ConfigResult.Invalid(List<String> errors, List<String> warnings) -> {
        findings.addAll(errors);
        findings.addAll(warnings);
      }
      case ConfigResult.Help _, ConfigResult.Version _ -> {}
    }
    flags.stream()
        .filter(CHANGES_A_LIMIT.asMatchPredicate())
        .forEach(flag -> findings.add(flag + " is not copied: set it on the standby too."));
    return findings;
  }

  private static List<String> commandLine(String debugVars) {
    try {
      JsonElement words = JsonParser.parseString(debugVars).getAsJsonObject().get("cmdline");
      return words == null
          ? List.of()
          : words.getAsJsonArray().asList().stream().skip(1).map(JsonElement::getAsString).toList();
    } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
      return List.of(); // the response is that of a proxy
    }
  }

  /** Joins each flag with its value, and leaves out the local ones. */
  private static List<String> portableFlags(List<String> words) {
    List<String> flags = new ArrayList<>();
    for (String word : words) {
      flags.add(word.startsWith("-") || flags.isEmpty() ? word : flags.removeLast() + "=" + word);
    }
    return flags.stream().filter(LOCAL.asMatchPredicate().negate()).toList();
  }
}
