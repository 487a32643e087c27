package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.metadatapb.MetadataRecord;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class MetadataFileTest {
  private static final Member A = member(0xa, "http://a:1");
  private static final Member B = member(0xb, "http://b:1");
  private static final Member MOVED = member(0xa, "http://c:1");
  private static final MemberMetadata EMPTY =
      MemberMetadata.empty(new DirectoryIdentity(7, 0, "t", Map.of(), Map.of(), Map.of()));
  private static final MemberMetadata MEMBER =
      new MemberMetadata(
          EMPTY.fields().toBuilder()
              .setClusterId(0xc)
              .setMemberId(0xa)
              .addInitialMembers(A)
              .build());

  @TempDir Path directory;

  private static Member member(long id, String url) {
    return Member.newBuilder().setID(id).addPeerURLs(url).build();
  }

  private MetadataFile create(MemberMetadata metadata) throws IOException {
    MetadataFile.write(directory, metadata);
    return MetadataFile.open(directory);
  }

  private MemberMetadata reread() throws IOException {
    return MetadataFile.read(directory).orElseThrow();
  }

  private String readError() {
    return String.valueOf(assertThrows(IOException.class, this::reread).getMessage());
  }

  private List<String> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  @Test
  void format() throws IOException {
    DirectoryIdentity identity =
        new DirectoryIdentity(7, 8, "t", Map.of("s", 0xaL), Map.of(1L, 2L), Map.of(3L, 4L));
    MemberMetadata full =
        MEMBER
            .withDirectory(identity)
            .withMembers(5, List.of(B))
            .withFenced(true)
            .withLogCreated(true)
            .withNextIncarnation(6)
            .withInstanceId("i");

    assertEquals(full, create(full).get());
    assertEquals(identity, reread().directory());
    assertEquals(
        "08011203302e351a3d0907000000000000001108000000000000001a01742a0b0801110200000000"
            + "000000320b08031104000000000000003a0c0a0173110a00000000000000210c0000000000000029"
            + "0a00000000000000320e080a1a0a687474703a2f2f613a313a0e080b1a0a687474703a2f2f623a31"
            + "4005480150015806620169db062f80",
        HexFormat.of().formatHex(Files.readAllBytes(directory.resolve("metadata"))));
  }

  @Test
  void everyFlippedBitAndEveryTruncationIsDetected() throws IOException {
    MetadataFile.write(directory, MEMBER);
    Path file = directory.resolve("metadata");
    byte[] intact = Files.readAllBytes(file);
    for (int i = 0; i < 9 * intact.length; i++) {
      byte[] damaged = Arrays.copyOf(intact, Math.min(i, intact.length));
      if (i >= intact.length) {
        int bit = i - intact.length;
        damaged[bit / 8] ^= (byte) (1 << bit % 8);
      }
      Files.write(file, damaged);
      String error = readError();
      assertTrue(error.contains(file + " is corrupt or incomplete: the checksum"), error);
    }
  }

  @Test
  void recordIsPendingUntilItHasAMember() throws IOException {
    assertEquals(Optional.empty(), MetadataFile.read(directory));
    MetadataFile.write(directory, EMPTY);
    assertEquals(List.of("metadata.pending"), files());
    assertEquals(EMPTY, reread());
    assertThrows(IOException.class, () -> MetadataFile.open(directory));

    MetadataFile.write(directory, MEMBER);
    assertEquals(List.of("metadata"), files());
    MetadataFile.write(directory, EMPTY); // as if a crash had prevented its deletion
    assertEquals(MEMBER, reread());
  }

  @Test
  void firstRecordIsNeverReplacedByThatOfAConcurrentStart() throws IOException {
    MemberMetadata other = new MemberMetadata(MEMBER.fields().toBuilder().setMemberId(0xb).build());
    assertEquals(MEMBER, MetadataFile.create(directory, MEMBER));
    assertEquals(MEMBER, MetadataFile.create(directory, other));
    assertEquals(List.of("metadata"), files());
  }

  @Test
  void rejectsEitherLayoutOfAnUnsupportedReleaseWithOneRemedy() throws IOException {
    String refusal =
        ("Tidemark %s cannot use the data directory %s: it belongs to a Tidemark release before 0.5,"
                + " which this release cannot upgrade; nothing was changed. Run `snapshot save` with"
                + " that release, and `snapshot restore` with this one")
            .formatted(TidemarkVersion.TIDEMARK, directory.getParent());
    Path identity = Files.writeString(directory.resolve("identity"), "1 a c\n");
    assertEquals(refusal, readError());

    Files.delete(identity);
    MetadataRecord earlier =
        MEMBER.fields().toBuilder().setFeatureLevel(1).setFeatureLevelRelease("0.4").build();
    MetadataFile.write(directory, new MemberMetadata(earlier));
    assertEquals(refusal, readError());
  }

  @Test
  void rejectsAnUnknownLevel() throws IOException {
    MetadataRecord later =
        MEMBER.fields().toBuilder().setFeatureLevel(77).setFeatureLevelRelease("77.0").build();
    MetadataFile.write(directory, new MemberMetadata(later));
    String error = readError();
    assertTrue(error.contains("changed nothing: the cluster is at feature level 77"), error);
  }

  @Test
  void keepsTheFieldsOfALaterRelease() throws IOException {
    UnknownFieldSet later = UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();
    create(new MemberMetadata(MEMBER.fields().toBuilder().setUnknownFields(later).build()))
        .update(stored -> stored.withLogCreated(true));
    assertEquals(later, reread().fields().getUnknownFields());
  }

  /** A member that lost unflushed writes of its store applies old membership changes again. */
  @Test
  void replayedChangeDoesNotOverwriteNewerMembers() throws IOException {
    MetadataFile file = create(MEMBER);
    assertEquals(peers(A), file.get().members());
    file.update(stored -> stored.withMembers(7, List.of(MOVED, B)));
    MetadataFile.open(directory).update(stored -> stored.withMembers(3, List.of(A, B)));
    assertEquals(peers(MOVED, B), reread().members());
    MetadataFile.open(directory).update(stored -> stored.withMembers(9, List.of(B)));
    assertEquals(peers(B), reread().members());
  }

  private static List<PeerInfo> peers(Member... members) {
    return MemberMetadata.toPeers(List.of(members));
  }

  @Test
  void writesOnlyChanges_andShowsThemOnlyOnceTheyAreDurable() throws IOException {
    MemberMetadata before = MEMBER.withMembers(3, List.of(A));
    MetadataFile file = create(before);
    Files.createDirectory(directory.resolve("metadata.new")); // fails every write

    file.update(stored ->
        stored.withMembers(5, List.of(A.toBuilder().addClientURLs("http://a:1").build())));
    assertThrows(IOException.class, () -> file.update(stored -> stored.withFenced(true)));
    assertEquals(before, file.get());
    assertEquals(before, reread());
  }

  @Test
  void incarnationIncreasesWhateverTheClockDoes() {
    MemberMetadata started = MEMBER.withNextIncarnation(100);
    assertEquals(101, started.withNextIncarnation(5).fields().getIncarnation());
    assertEquals(200, started.withNextIncarnation(200).fields().getIncarnation());
  }

  @Test
  void fenceEndsWithItsTimeline() {
    MemberMetadata fenced = MEMBER.withFenced(true);
    assertTrue(fenced.withDirectory(fenced.directory().admitting(1, 2)).fields().getFenced());
    assertFalse(
        fenced.withDirectory(fenced.directory().forked("u", 1, false)).fields().getFenced());
  }

  /** Opening a FIFO that has no reader blocks, as on a stalled disk. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void fencedMemberStopsEvenIfTheWriteBlocks() throws Exception {
    MetadataFile file = create(MEMBER);
    Path fifo = directory.resolve("metadata.new");
    assertEquals(0, new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor());

    file.recordFence(new IOException("fenced"));

    assertEquals(MEMBER, file.get());
    try (FileChannel unusedReader =
        FileChannel.open(fifo, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      Files.delete(fifo);
    }
  }
}
