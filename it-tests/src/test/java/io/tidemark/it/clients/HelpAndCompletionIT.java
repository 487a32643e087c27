package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the help of every command of tidemarkctl, and that bash completes what the help lists. */
@Tag("clients")
class HelpAndCompletionIT {
  private static final Pattern COMMAND = Pattern.compile("(?m)^  ([a-z][a-z-]*)");
  private static final Pattern FLAG = Pattern.compile("(?m)^  (?:-\\w,|   ) (--[a-z-]+)");
  private static final String GLOBAL = "\nGlobal options:\n";

  /** The help by the words of its command, each of which is followed by a space. */
  private static final Map<String, String> HELP = new LinkedHashMap<>();

  @BeforeAll
  static void readHelp() {
    readHelp("");
  }

  private static void readHelp(String command) {
    String help = TidemarkctlRunner.of((command + "--help").split(" ", -1)).run().out();
    HELP.put(command, help);
    subcommands(help).forEach(name -> readHelp(command + name + " "));
  }

  private static Set<String> subcommands(String help) {
    int start = help.indexOf("\nCommands:\n");
    return start < 0 ? Set.of() : find(COMMAND, help.substring(start));
  }

  private static Set<String> find(Pattern pattern, String text) {
    return new TreeSet<>(pattern.matcher(text).results().map(match -> match.group(1)).toList());
  }

  @Test
  void globalOptionsComeLast() {
    Set<String> global = find(FLAG, HELP.getOrDefault("", ""));
    assertTrue(global.contains("--endpoints") && HELP.containsKey("member add "), HELP::toString);
    HELP.forEach((command, help) -> {
      int start = help.indexOf(GLOBAL);
      assertEquals(global, find(FLAG, help.substring(start)), help);
      assertTrue(find(FLAG, help.substring(0, start)).stream().noneMatch(global::contains), help);
    });
  }

  @Test
  void bashCompletesEveryCommandAndFlag(@TempDir Path directory) throws IOException {
    StringBuilder script =
        new StringBuilder(TidemarkctlRunner.of("completion", "bash").run().out());
    script.append(
        """
        press_tab() {
          COMP_WORDS=(tidemarkctl "$@") COMP_CWORD=$# COMP_LINE="tidemarkctl $*" COMPREPLY=()
          _complete_tidemarkctl 2>/dev/null
          echo "${COMPREPLY[*]}"
        }
        """);
    Map<String, Set<String>> expected = new LinkedHashMap<>();
    HELP.forEach((command, help) -> {
      expected.put(command + "--", find(FLAG, help));
      subcommands(help)
          .forEach(
              name -> expected.put(command + name.substring(0, name.length() - 1), Set.of(name)));
    });
    expected.keySet().forEach(line -> script.append("press_tab ").append(line).append('\n'));
    Path file = Files.writeString(directory.resolve("complete.sh"), script);
    Result result = ExternalCommand.of("bash", file.toString()).run(Duration.ofSeconds(60));
    var replies = result.out().lines().iterator();
    expected.forEach((line, words) -> {
      List<String> reply = List.of(replies.next().split(" ", -1));
      assertTrue(reply.containsAll(words), () -> line + " offers " + reply + ", not " + words);
    });
  }
}
