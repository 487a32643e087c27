package io.tidemark.server.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.server.flow.AdmissionQueue.Ticket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rule of eviction and the order of admission, on a simulated clock. */
final class MemoryPoolTest {
  private static final int MIB = 1 << 20;

  private final EmbeddedChannel loop = new EmbeddedChannel();
  private final MemoryPool pool = new MemoryPool(80 * MIB, 32 * MIB);
  private final List<String> closed = new ArrayList<>();
  private final List<String> admitted = new ArrayList<>();

  MemoryPoolTest() {
    loop.freezeTime();
  }

  private ConnectionMemory open(String name, ClientAccount client, long bytes) {
    ConnectionMemory connection = pool.open(client, loop.eventLoop(), () -> closed.add(name));
    connection.charge(bytes);
    loop.runPendingTasks();
    return connection;
  }

  private ConnectionMemory open(String name, long bytes) {
    return open(name, new ClientAccount(name), bytes);
  }

  private Ticket upload(ConnectionMemory connection, String name, int mebibytes, boolean active) {
    return connection.express().enter(mebibytes * MIB, () -> active, () -> admitted.add(name));
  }

  private void advance() {
    loop.advanceTimeBy(AdmissionQueue.CHECK_MILLIS, TimeUnit.MILLISECONDS);
    loop.runPendingTasks();
    loop.runPendingTasks();
  }

  @Test
  void clientThatHoldsTheMostLosesItsLargestConnection() {
    ClientAccount user = new ClientAccount("user");
    open("largest of all", 35 * MIB);
    open("smaller", user, 20 * MIB);
    ConnectionMemory larger = open("larger", user, 25 * MIB);
    assertEquals(List.of(), closed);

    open("new", 1);
    assertEquals(List.of("larger"), closed);
    assertEquals(1, user.get(Usage.REJECTIONS));
    assertEquals(20 * MIB, user.get(Usage.HEAP_BYTES));

    // Until it has closed, its bytes count as free, and sockets are not read.
    larger.charge(50 * MIB);
    open("another", MIB);
    assertEquals(List.of("larger"), closed);
    assertTrue(pool.isOverdrawn());
    larger.close();
    larger.charge(-75 * MIB);
    assertFalse(pool.isOverdrawn());
    assertEquals(56 * MIB + 1, pool.usedBytes());
  }

  @Test
  void oldestOfTheSmallConnectionsGoesFirst() {
    for (int i = 0; i < 4096; i++) {
      open("idle" + i, 20 * 1024);
    }
    open("login", 40 * 1024);
    assertEquals(List.of("idle0", "idle1"), closed);
  }

  @Test
  void fullBuffersCostTheConnectionThatHoldsTheMostOfThem() {
    open("watchers", 70 * MIB).newBufferCharge().set(10 * MIB);
    open("unread", 0).newBufferCharge().set(22 * MIB + 1);
    loop.runPendingTasks();
    assertEquals(List.of("unread"), closed);
    assertEquals(10 * MIB, pool.usedBufferBytes());
  }

  @Test
  void partsShrinkWithManyConnectionsOrManyUnsentBytes() {
    ConnectionMemory first = open("first", 0);
    assertEquals(128 * 1024, first.partBytes());
    for (int i = 1; i < 1024; i++) {
      open("other", 0);
    }
    assertEquals(16 * 1024, first.partBytes());
    first.newBufferCharge().set(16 * MIB);
    assertEquals(4 * 1024, first.partBytes());
  }

  @Test
  void connectionAdmitsItsOldestFewRequestsAndAtLeastOne() {
    ConnectionMemory connection = open("one", 0);
    Ticket first = upload(connection, "first", 5, false);
    assertTrue(first.isAdmitted());
    upload(connection, "second", 2, false);
    Ticket cancelled = upload(connection, "cancelled", 1, false);
    upload(connection, "third", 2, false);
    upload(connection, "fourth", 1, false);
    cancelled.end();
    advance();
    assertEquals(List.of(), admitted);

    first.end();
    advance();
    assertEquals(List.of("second", "third"), admitted);
  }

  @Test
  void activeRequestsPassTheirTurnToTheClientThatHoldsTheLeast() {
    Ticket active = upload(open("active", 0), "active", 9, true);
    upload(open("rich", MIB), "rich", 6, true);
    upload(open("older", 0), "older", 6, true);
    upload(open("newer", 0), "newer", 6, true);
    advance();
    assertEquals(3, pool.express.size());

    active.end();
    advance();
    assertEquals(List.of("older"), admitted);
  }

  @Test
  void fastClientWaitsForOneCheckBehindAnyNumberOfFrozenOnes() {
    for (int i = 0; i < 1000; i++) {
      upload(open("frozen", 0), "frozen", 6, false);
    }
    upload(open("fast", 0), "fast", 6, true);
    advance();
    assertEquals(List.of("fast"), admitted);
    assertEquals(List.of(), closed);
  }

  @Test
  void uploadWhoseTurnItIsOutlastsSmallerFrozenOnes() {
    for (int i = 0; i < 78; i++) {
      open("frozen" + i, MIB);
    }
    ConnectionMemory fast = open("fast", 0);
    upload(fast, "fast", 3, true).update(3 * MIB, 0);
    fast.charge(3 * MIB);
    loop.runPendingTasks();
    assertEquals(List.of("frozen0"), closed);
  }

  @ParameterizedTest
  @CsvSource({"0, frozen0", "40, uploading"})
  void uploadDoesNotCostItsUserAnIdleConnection(int otherMebibytes, String evicted) {
    for (int i = 0; i < 77 - otherMebibytes; i++) {
      open("frozen" + i, MIB);
    }
    ClientAccount user = new ClientAccount("user");
    open("idle", user, 20 * 1024);
    ConnectionMemory uploading = open("uploading", user, (long) otherMebibytes * MIB);
    upload(uploading, "uploading", 3, true).update(3 * MIB, 0);
    uploading.charge(3 * MIB);
    loop.runPendingTasks();
    assertEquals(List.of(evicted), closed);
  }

  @Test
  void declaredSizeOfAnUploadShieldsNothingElse() {
    ConnectionMemory largest = open("largest", 3 * MIB);
    upload(largest, "largest", 3, true).update(Upload.WINDOW_BYTES, 0);
    for (int i = 0; i < 78; i++) {
      open("other", MIB);
    }
    assertEquals(List.of("largest"), closed);
  }

  /** The trickling uploads would fill all turns several times, and never finish. */
  @ParameterizedTest
  @CsvSource({
    "1, 1, 6000",
    "1, 10, 6000",
    "1, 21, 6000",
    "100, 1, 6000",
    "1, 10, 500",
    "20, 1, 500"
  })
  void tricklingUploadsLetASlowOneFinishAtItsOwnPace(int bytes, int period, int slowBytes) {
    List<Sender> trickling = new ArrayList<>();
    for (int i = 0; i < 150; i++) {
      trickling.add(new Sender("trickling"));
      trickling.get(i).send(Upload.WINDOW_BYTES / 2);
    }
    Sender slow = new Sender("slow");
    for (int check = 0; !slow.send(slowBytes); check++) {
      assertTrue(check < MIB / slowBytes + 100, "the slow upload has sent " + slow.sent);
      if (check % period == 0) {
        trickling.forEach(sender -> sender.send(bytes));
      }
      advance();
    }
    assertEquals(List.of(), closed);
  }

  /** The uploads are three times as large as the pool. */
  @ParameterizedTest
  @CsvSource({"400, 0", "2000, 0", "6000, 0", "40000, 0", "150000, 0", "6000, 100", "1000000, 300"})
  void slowUploadsAllFinishAndLetAFastOnePass(int bytesPerCheck, int frozenChecks) {
    List<Sender> slow = new ArrayList<>();
    for (int i = 0; i < 240; i++) {
      slow.add(new Sender("slow"));
    }
    slow.forEach(sender -> sender.send(Upload.WINDOW_BYTES));
    for (int check = 0; !slow.isEmpty(); check++) {
      assertTrue(check < 40_000, slow.size() + " uploads do not finish");
      if (check % 100 == 10) {
        Sender fast = new Sender("fast");
        // A distant client sends one window in each round trip.
        boolean distant = check % 200 == 10;
        for (int waited = 0; !fast.send(distant ? fast.allowed - fast.sent : MIB); waited++) {
          assertTrue(waited < 10, "the fast upload waits");
          advance();
        }
      }
      int bytes = check < frozenChecks ? 0 : bytesPerCheck;
      slow.removeIf(sender -> sender.send(bytes));
      advance();
      assertEquals(List.of(), closed);
    }
  }

  @Test
  void uploadPassesACrowdOfSlowerOnes() {
    List<Sender> crowd = new ArrayList<>();
    for (int i = 0; i < 240; i++) {
      crowd.add(new Sender("crowd"));
    }
    Sender faster = new Sender("faster");
    for (int check = 0; check < 200 || !faster.send(20_000); check++) {
      assertTrue(check < 280, "the faster upload has sent " + faster.sent);
      crowd.removeIf(sender -> sender.send(3000));
      advance();
    }
    assertEquals(List.of(), closed);
  }

  @Test
  void frozenUploadsThatFillThePoolAreEvictedForOthers() {
    for (int i = 0; i < 78; i++) {
      for (Sender frozen = new Sender("frozen"); frozen.sent < MIB - 20_000; advance()) {
        frozen.send(MIB - 20_000 - frozen.sent);
      }
    }
    List<Sender> slow = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      slow.add(new Sender("slow"));
    }
    for (int check = 0; !slow.isEmpty(); check++) {
      assertTrue(check < 150, slow.size() + " uploads wait");
      slow.removeIf(sender -> sender.send(10_000));
      advance();
    }
    assertEquals(Set.of("frozen"), Set.copyOf(closed));
  }

  /** Each stream of a slow connection is idle for long, because they all share its bandwidth. */
  @Test
  void burstOnASlowConnectionFinishesItsOldestUploadsFirst() {
    ConnectionMemory connection = open("slow", 0);
    List<Sender> streams = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      streams.add(new Sender(connection));
    }
    while (!streams.isEmpty()) {
      streams.removeIf(stream -> stream.send(32 * 1024));
      for (int check = 0; check < 30; check++) {
        advance();
      }
      // The first window of each, and what the two lanes admit.
      assertTrue(connection.heapBytes() < 15 * MIB, "holds " + connection.heapBytes());
    }
  }

  /** A stream that uploads 1 MiB, as far as its window allows. */
  private final class Sender {
    private final Charge callBytes;
    private final Upload upload;
    private int sent;
    private int allowed = Upload.WINDOW_BYTES;

    Sender(String name) {
      this(open(name, 0));
      callBytes.set(ClientConnection.HEAP_BYTES);
    }

    Sender(ConnectionMemory connection) {
      callBytes = connection.newCharge();
      upload = new Upload(connection, this::openWindow);
    }

    private void openWindow() {
      if (upload.isArriving() && !upload.isWaiting()) {
        allowed = Math.max(allowed, sent + upload.windowBytes());
      }
    }

    /** Returns whether the request is complete. */
    boolean send(int bytes) {
      for (int end = Math.min(MIB, sent + bytes); sent < Math.min(end, allowed); openWindow()) {
        int frame = Math.min(16_384, Math.min(end, allowed) - sent);
        sent += frame;
        upload.onChunk(frame);
        upload.onProgress(sent, MIB, Upload.WINDOW_BYTES);
      }
      if (sent == MIB) {
        upload.release();
        callBytes.release();
      }
      return sent == MIB;
    }
  }
}
