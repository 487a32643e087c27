package io.tidemark.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.metadatapb.MetadataRecord;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.member.datadir.MetadataFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MetadataCommandTest {
  @TempDir Path data;

  @BeforeEach
  void writeRecord() throws IOException {
    DirectoryIdentity directory =
        new DirectoryIdentity(7, 0, "new", Map.of("old", 0xaL), Map.of(), Map.of());
    MetadataRecord.Builder fields =
        MemberMetadata.empty(directory).fields().toBuilder()
            .setClusterId(0xc)
            .setMemberId(-1)
            .setFenced(true)
            .setLogCreated(true)
            .setIncarnation(5)
            .setInstanceId("pod");
    fields.addInitialMembersBuilder().setID(0xa).addPeerURLs("http://a:1");
    fields.addMembersBuilder().setID(-1).addPeerURLs("http://b:1").addPeerURLs("http://b:2");
    MetadataFile.write(
        Files.createDirectory(data.resolve("member")), new MemberMetadata(fields.build()));
  }

  private String run(int exitCode, String... words) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, UTF_8);
    String[] args =
        Stream.concat(
                Stream.of("metadata"),
                Stream.concat(Stream.of(words), Stream.of("--data-dir=" + data)))
            .toArray(String[]::new);
    int actual = CtlMain.run(args, Map.of(), InputStream.nullInputStream(), out, out);
    assertEquals(exitCode, actual, () -> bytes.toString(UTF_8));
    return bytes.toString(UTF_8);
  }

  private MetadataRecord stored() throws IOException {
    return MetadataFile.open(data.resolve("member")).get().fields();
  }

  @Test
  void show() {
    assertEquals(
        """
        Member ID: ffffffffffffffff
        Cluster ID: c
        Feature level: 1 (Tidemark 0.5)
        Directory ID: 7
        Restored from a backup: false
        Timeline: new
        Ancestor: old, fenced by a
        Fenced: true
        Raft log created: true
        Needs --force-new-cluster: false
        Incarnation: 5
        Instance ID: pod
        Initial member: a, http://a:1
        Member: ffffffffffffffff, http://b:1,http://b:2
        """,
        run(0, "show"));
    String json = run(0, "show", "-w", "json");
    assertTrue(json.contains("\"member_id\":18446744073709551615,"), json);
  }

  @Test
  void eachChangeAffectsOneField() throws IOException {
    MetadataRecord.Builder expected = stored().toBuilder();
    run(0, "clear-fence");
    assertEquals(expected.setFenced(false).build(), stored());
    run(0, "accept-log-loss");
    assertEquals(expected.setLogCreated(false).setForceRequired(true).build(), stored());
  }

  @ParameterizedTest
  @ValueSource(strings = {"show", "clear-fence", "accept-log-loss"})
  void rejectsADirectoryWithoutARecord(String command) throws IOException {
    Files.delete(data.resolve("member/metadata"));
    assertEquals(
        "Error: " + data + " is not a Tidemark data directory: it has no member/metadata\n",
        run(1, command));
    Files.createFile(data.resolve("member/identity"));
    assertEquals(
        "Error: Tidemark %s cannot use the data directory %s: %s\n"
            .formatted(TidemarkVersion.TIDEMARK, data, TidemarkVersion.earlierRelease("it")),
        run(1, command));
  }
}
