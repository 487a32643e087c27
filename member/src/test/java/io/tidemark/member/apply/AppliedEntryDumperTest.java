package io.tidemark.member.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that all members dump identical applied entries, including after a crash. */
@Tag("slow")
class AppliedEntryDumperTest {
  private static final Pattern INDEX = Pattern.compile("\\{\"index\":(\\d+)[,}].*");

  @TempDir Path directory;

  @BeforeEach
  void enableDump() {
    System.setProperty(AppliedEntryDumper.PROPERTY, directory.toString());
  }

  @AfterEach
  void disableDump() {
    System.clearProperty(AppliedEntryDumper.PROPERTY);
  }

  @Test
  void allMembersDumpIdenticalEntries() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      long revision = cluster.putSync(0, "key", "value");
      cluster.abort(1);
      cluster.start(1);
      long last = cluster.putSync(1, "key", "later");
      for (int i = 0; i < 3; i++) {
        cluster.awaitRevision(i, last);
      }
      Map<Long, String> first = lines(cluster, 0);
      assertTrue(
          first.values().stream()
              .anyMatch(
                  line ->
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
  }

  /** Returns a member's dump by index, and checks that replayed entries had the same effect. */
  private Map<Long, String> lines(TestCluster cluster, int member) throws IOException {
    Path file = directory.resolve(cluster.initialMembers().get(member).name() + ".jsonl");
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
