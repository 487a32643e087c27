package io.tidemark.standby.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.logpb.StandbyCommand.Follow;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.standby.cluster.SourceWatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WatchSpoolTest {
  @TempDir Path directory;

  private static Follow revision(long number, int bytes) {
    Follow.Builder follow = Follow.newBuilder();
    follow
        .addEventsBuilder()
        .getKvBuilder()
        .setModRevision(number)
        .setValue(ByteString.copyFrom(new byte[bytes]));
    return follow.build();
  }

  @Test
  void revisionsKeepTheirOrderThroughMemoryAndFileAndPrecedeTheEnd()
      throws IOException, InterruptedException {
    Random random = new Random(1);
    List<Follow> added = new ArrayList<>();
    List<Follow> taken = new ArrayList<>();
    try (WatchSpool spool =
        new WatchSpool(Files.createFile(directory.resolve("spool")), 1L << 30)) {
      for (int i = 0; i < 300; i++) {
        added.add(revision(i, random.nextInt(300_000)));
        spool.add(added.getLast());
        if (random.nextInt(i % 100 < 50 ? 20 : 1) == 0) {
          taken.addAll(spool.take(Duration.ZERO));
        }
      }
      spool.end(new SourceWatch.Broken("the end"));
      while (taken.size() < added.size()) {
        taken.addAll(spool.take(Duration.ZERO));
      }
      assertEquals(added, taken);
      assertThrows(SourceWatch.Broken.class, () -> spool.take(Duration.ZERO));
    }
    assertFalse(Files.exists(directory.resolve("spool")));
  }

  @Test
  void aFullSpoolBreaksTheWatch() throws IOException {
    try (WatchSpool spool = new WatchSpool(Files.createFile(directory.resolve("spool")), 2 << 20)) {
      spool.add(revision(1, 1 << 20));
      spool.add(revision(2, 1 << 20));
      assertThrows(SourceWatch.Broken.class, () -> spool.add(revision(3, 1 << 20)));
    }
  }

  @Test
  void aResponseWithTooManyEventsIsNotParsed() {
    BoundedWatchMarshaller marshaller = new BoundedWatchMarshaller(25_600);
    WatchResponse fits =
        WatchResponse.newBuilder()
            .addAllEvents(Collections.nCopies(100, Event.getDefaultInstance()))
            .build();
    assertEquals(fits, marshaller.parse(marshaller.stream(fits)));
    WatchResponse twice = fits.toBuilder().mergeFrom(fits).build();
    assertThrows(SourceWatch.Broken.class, () -> marshaller.parse(marshaller.stream(twice)));
  }
}
