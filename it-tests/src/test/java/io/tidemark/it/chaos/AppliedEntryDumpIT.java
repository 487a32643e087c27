package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that all members dump identical applied entries, including after a crash. */
final class AppliedEntryDumpIT {
  private static final Pattern INDEX = Pattern.compile("\\{\"index\":(\\d+)[,}].*");

  @TempDir Path directory;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void allMembersDumpIdenticalEntries() throws Exception {
    Map<String, String> environment =
        Map.of(
            "TIDEMARK_JVM_FLAGS",
            MemberProcess.JVM_FLAGS + " -Dtidemark.applied.dump=" + directory);
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(3)
                .startAfter(member -> member.setSpec(member.spec().withEnvironment(environment))));
    long revision = cluster.client(0).put("key", "value").orThrow().getHeader().getRevision();
    cluster.kill(1);
    cluster.restart(1);
    cluster.client(1).put("key", "later").orThrow();
    for (int i = 0; i < 3; i++) {
      cluster.client(i).get("key").orThrow();
    }
    Map<Long, String> first = lines(cluster, 0);
    assertTrue(
        first.values().stream()
            .anyMatch(line ->
                line.endsWith(
                    ",\"outcomes\":[\"OK\"],\"revisions\":[{\"revision\":"
                        + revision
                        + ",\"events\":[{\"type\":\"PUT\",\"key\":\"a2V5\",\"value\":\"dmFsdWU=\""
                        + ",\"createRevision\":"
                        + revision
                        + ",\"version\":1,\"lease\":\"0\"}]}]}")),
        first::toString);
    for (int i = 1; i < 3; i++) {
      Map<Long, String> other = lines(cluster, i);
      // the last entries may not be applied everywhere yet
      other.keySet().retainAll(first.keySet());
      other.forEach((index, line) -> assertEquals(first.get(index), line));
    }
  }

  /** Returns a member's dump by index, and checks that replayed entries had the same effect. */
  private Map<Long, String> lines(ProcessCluster cluster, int member) throws IOException {
    Path file = directory.resolve(cluster.member(member).spec().name() + ".jsonl");
    Map<Long, String> lines = new TreeMap<>();
    for (String line : Files.readAllLines(file)) {
      Matcher index = INDEX.matcher(line);
      assertTrue(index.matches(), line);
      String before = lines.put(Long.valueOf(index.group(1)), line);
      assertTrue(before == null || before.equals(line), line);
    }
    assertNotNull(lines.get(1L), "no second entry");
    return lines;
  }
}
