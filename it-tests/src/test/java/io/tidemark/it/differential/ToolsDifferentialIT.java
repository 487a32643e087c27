package io.tidemark.it.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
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
 * Runs every case of {@code tools.txt} with etcd 3.7's {@code etcdutl} and with Tidemark's, and
 * compares the standard output, the error message and the exit status. The cases run in order,
 * because each sees the state that the earlier ones have left.
 */
@Tag("long")
@RequiresEtcd37
final class ToolsDifferentialIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @TestFactory
  Stream<DynamicTest> resultsDifferOnlyAsListed(@TempDir Path directory) throws Exception {
    Path snapshot = directory.resolve("snapshot.db");
    ProcessCluster source = clusters.start(ClusterSpec.of(1, Product.ETCD));
    source.client(0).put("key", "old").orThrow();
    source.client(0).put("key", "value").orThrow();
    source.client(0).put("deleted", "value").orThrow();
    source.client(0).delete("deleted").orThrow();
    Result saved =
        EtcdBinaries.etcdctl(
                "--endpoints=" + source.endpoint(0), "snapshot", "save", snapshot.toString())
            .run(Duration.ofSeconds(60));
    assertEquals(0, saved.exitCode(), saved::describe);
    ToolRunner etcd = new ToolRunner(true, Files.createDirectory(directory.resolve("a")), snapshot);
    ToolRunner tidemark =
        new ToolRunner(false, Files.createDirectory(directory.resolve("b")), snapshot);
    return ToolCase.readAll(ToolHelp.formats()).stream()
        .map(toolCase -> dynamicTest(toolCase.line(), () -> compare(toolCase, etcd, tidemark)));
  }

  private static void compare(ToolCase toolCase, ToolRunner etcd, ToolRunner tidemark) {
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
    commands.forEach((command, flags) -> {
      List<String> path = List.of(command.split(" ", -1));
      List<String> required = new ArrayList<>(flags);
      required.add(path.get(0));
      if (commands.keySet().stream().noneMatch(other -> other.startsWith(command + " "))) {
        required.addAll(formats);
      }
      for (ToolCase toolCase : cases) {
        if (Collections.indexOfSubList(toolCase.words(), path) == 0) {
          toolCase.words().forEach(word -> required.removeAll(List.of(word.split("=", 2))));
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
        .filter(toolCase -> !toolCase.outcome().equals("same"))
        .forEach(toolCase -> tested.add(toolCase.difference()));
    assertEquals(listed, tested);
  }
}
