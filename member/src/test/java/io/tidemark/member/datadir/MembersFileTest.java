package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembersFileTest {
  private static final PeerInfo A = member(0xa, "http://10.0.0.1:2380");
  private static final PeerInfo B = member(0xb, "http://10.0.0.2:2380");
  private static final PeerInfo MOVED = member(0xa, "http://10.0.0.9:2380");

  @TempDir Path directory;

  private static PeerInfo member(long id, String url) {
    return new PeerInfo(id, Long.toHexString(id), List.of(URI.create(url)));
  }

  private List<PeerInfo> reopened() throws IOException {
    return MembersFile.open(directory, List.of(A)).members();
  }

  @Test
  void latestMembersSurviveRestart() throws Exception {
    MembersFile file = MembersFile.open(directory, List.of(A));
    assertEquals(List.of(A), file.members());
    file.update(3, List.of(A, B));
    file.update(7, List.of(MOVED, B));
    assertEquals(List.of(MOVED, B), file.members());
    assertEquals(List.of(MOVED, B), reopened());
    assertEquals(
        "1 7\na http://10.0.0.9:2380\nb http://10.0.0.2:2380\n",
        Files.readString(directory.resolve("members")));
  }

  /** A member that lost unflushed store writes applies old membership changes again. */
  @Test
  void replayedChangeDoesNotOverwriteNewerOne() throws Exception {
    MembersFile.open(directory, List.of(A)).update(7, List.of(MOVED, B));
    MembersFile file = MembersFile.open(directory, List.of(A));
    file.update(3, List.of(A, B));
    assertEquals(List.of(MOVED, B), file.members());
    assertEquals(List.of(MOVED, B), reopened());
    file.update(9, List.of(B));
    assertEquals(List.of(B), reopened());
  }

  @Test
  void skipsWriteWhenUnchanged() throws Exception {
    MembersFile file = MembersFile.open(directory, List.of(A));
    file.update(3, List.of(A));
    file.update(5, List.of(A));
    assertEquals("1 3\na http://10.0.0.1:2380\n", Files.readString(directory.resolve("members")));
  }

  @Test
  void rejectsUnknownFormat() throws Exception {
    for (String text : List.of("", "2 7\n", "1\n", "1 x\n", "1 7\na\n", "1 7\nzz http://h:1\n")) {
      Files.writeString(directory.resolve("members"), text);
      assertThrows(IOException.class, this::reopened, text);
    }
  }
}
