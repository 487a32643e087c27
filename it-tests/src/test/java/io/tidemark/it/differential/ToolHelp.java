package io.tidemark.it.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reads the commands, flags and output formats from the help of etcd's own etcdutl. */
final class ToolHelp {
  private static final Pattern SUBCOMMAND = Pattern.compile("(?m)^  (?!etcd)([a-z][a-z-]+) ");
  private static final Pattern FLAG = Pattern.compile("(?m)^ +(?:(-\\w), )?(--[a-z-]+)");
  private static final Pattern FORMATS = Pattern.compile("output format \\(([a-z, ]+)\\)");

  private ToolHelp() {}

  /**
   * Returns the flags of each command, such as {@code etcdutl snapshot status}. The global flags
   * belong to the program.
   */
  static Map<String, List<String>> flagsByCommand() {
    Map<String, List<String>> commands = new TreeMap<>();
    collect("etcdutl", commands);
    return commands;
  }

  static List<String> formats() {
    return FORMATS
        .matcher(output("etcdutl --help"))
        .results()
        .flatMap(list -> Pattern.compile(", ").splitAsStream(list.group(1)))
        .distinct()
        .toList();
  }

  private static void collect(String command, Map<String, List<String>> commands) {
    String help = output(command + " --help");
    commands.put(command, flags(help));
    for (MatchResult name : SUBCOMMAND.matcher(help).results().toList()) {
      collect(command + " " + name.group(1), commands);
    }
  }

  private static List<String> flags(String help) {
    List<String> flags = new ArrayList<>();
    for (MatchResult flag : FLAG.matcher(help).results().toList()) {
      if (!flag.group(2).equals("--help")) {
        flags.add(flag.group(2));
        if (flag.group(1) != null) {
          flags.add(flag.group(1));
        }
      }
    }
    return flags;
  }

  private static String output(String command) {
    String[] words = command.split(" ", -1);
    words[0] = EtcdBinaries.directory().resolve(words[0]).toString();
    ExternalCommand.Result result = ExternalCommand.of(words).run(Duration.ofSeconds(30));
    assertEquals(0, result.exitCode(), result.describe());
    return result.out() + result.err();
  }
}
