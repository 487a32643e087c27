package io.tidemark.it.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs every case of {@code tools.txt} with etcd 3.7's {@code etcdctl} and {@code etcdutl} and with
 * Tidemark's, and compares the standard output, the error message and the exit status. The cases
 * run in order, because each sees the state that the earlier ones have left.
 */
@Tag("long")
@RequiresEtcd37
final class ToolsDifferentialIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @TestFactory
  Stream<DynamicTest> resultsDifferOnlyAsListed(@TempDir Path directory) throws Exception {
    Map<String, String> shared = new HashMap<>(SettingsRow.sharedPlaceholders(directory));
    Path etcdDirectory = Files.createDirectory(directory.resolve("a"));
    shared.put("$SNAPSHOT", etcdDirectory.resolve("simple.db").toString());
    ToolRunner etcd = clusters.register(new ToolRunner(true, etcdDirectory, shared));
    ToolRunner tidemark =
        clusters.register(
            new ToolRunner(false, Files.createDirectory(directory.resolve("b")), shared));
    return ToolCase.readAll(ToolHelp.formats()).stream()
        .map(toolCase -> dynamicTest(toolCase.line(), () -> compare(toolCase, etcd, tidemark)));
  }

  private static void compare(ToolCase toolCase, ToolRunner etcd, ToolRunner tidemark)
      throws Exception {
    if (toolCase.outcome().equals("post")) {
      etcd.post(toolCase.line());
      tidemark.post(toolCase.line());
      return;
    }
    assumeTrue(!toolCase.line().contains("[::1]") || ToolRunner.hasIpv6(), "needs IPv6");
    Result expected = etcd.run(toolCase);
    Result actual = tidemark.run(toolCase);
    StringJoiner differing = new StringJoiner("+").setEmptyValue("same");
    if (!expected.out().equals(actual.out())) {
      differing.add("out");
    }
    if (!expected.err().equals(actual.err())) {
      differing.add("err");
    }
    if (expected.exitCode() != actual.exitCode()) {
      differing.add("exit");
    }
    assertEquals(
        toolCase.outcome(),
        differing.toString(),
        () -> toolCase.line() + "\netcd:     " + expected + "\nTidemark: " + actual + "\n");
  }

  @Test
  void everyCommandFlagAndFormatOfTheHelpHasACase() throws IOException {
    List<String> formats = ToolHelp.formats();
    Map<String, List<String>> commands = ToolHelp.flagsByCommand();
    List<ToolCase> cases = ToolCase.readAll(formats);
    Set<String> missing = new TreeSet<>();
    commands.forEach(
        (command, flags) -> {
          List<String> path = List.of(command.split(" ", -1));
          List<String> required = new ArrayList<>(flags);
          required.add(path.get(0));
          if (commands.keySet().stream().noneMatch(other -> other.startsWith(command + " "))) {
            required.addAll(formats);
          }
          for (ToolCase toolCase : cases) {
            if (Collections.indexOfSubList(toolCase.command(), path) == 0) {
              toolCase.command().forEach(word -> required.removeAll(List.of(word.split("=", 2))));
            }
          }
          required.forEach(word -> missing.add(command + ": " + word));
        });
    assertEquals(Set.of(), missing);
    assertEquals(List.of("fields", "json", "protobuf", "simple", "table"), formats);
  }

  @Test
  void theDocumentListsExactlyTheDifferencesOfTheCases() throws IOException {
    String page =
        Files.readString(Product.repositoryRoot().resolve("docs/reference/compatibility.md"));
    String section = page.split("\n## etcdctl and etcdutl\n", 2)[1].split("\n## ", 2)[0];
    Set<String> listed = new TreeSet<>();
    Pattern.compile("(?m)^\\| \\*\\*(.+?)\\*\\*")
        .matcher(section)
        .results()
        .forEach(row -> listed.add(row.group(1)));
    Set<String> tested = new TreeSet<>();
    ToolCase.readAll(ToolHelp.formats()).stream()
        .filter(toolCase -> !Set.of("same", "post").contains(toolCase.outcome()))
        .forEach(toolCase -> tested.add(toolCase.difference()));
    assertEquals(listed, tested);
  }
}
