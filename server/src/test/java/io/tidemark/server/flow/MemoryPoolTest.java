package io.tidemark.server.flow;

import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.netty.channel.embedded.EmbeddedChannel;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.server.flow.AdmissionQueue.Ticket;
import io.tidemark.server.testing.RecordingWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

  private Ticket enter(String name, int mebibytes) {
    Ticket ticket =
        pool.uploads.newTicket(open(name, 0), mebibytes * MIB, () -> admitted.add(name));
    if (ticket.enter()) {
      admitted.add(name);
    }
    return ticket;
  }

  private List<Sender> senders(String name, int count) {
    return Stream.generate(() -> new Sender(name)).limit(count).collect(toList());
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
  void requestsWaitInOrderOnlyWhileThePoolHasNoRoom() {
    Ticket first = enter("first", 30);
    enter("second", 10);
    Ticket cancelled = enter("cancelled", 1);
    enter("third", 25);
    enter("fourth", 10);
    enter("small", 1);
    cancelled.end();
    advance();
    assertEquals(List.of("first", "second"), admitted);

    first.end();
    advance();
    assertEquals(List.of("first", "second", "third"), admitted);
    assertEquals(2, pool.waitingRequests());
  }

  @Test
  void oneRequestIsAdmittedHoweverLargeItIs() {
    enter("large", 79);
    enter("next", 1);
    assertEquals(List.of("large"), admitted);
  }

  /** All of them come through one proxy, or each has its own connection. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void slowUploadsDelayNobodyWhileThePoolHasRoom(boolean oneConnection) {
    ConnectionMemory proxy = open("proxy", 0);
    for (int i = 0; i < 20; i++) {
      (oneConnection ? new Sender(proxy) : new Sender("slow")).send(100_000);
    }
    assertTrue(new Sender(proxy).send(MIB));
  }

  @Test
  void uploadWhoseTurnItIsOutlastsSmallerFrozenOnes() {
    for (int i = 0; i < 159; i++) {
      open("frozen" + i, MIB / 2);
    }
    assertTrue(new Sender("fast").send(MIB));
    loop.runPendingTasks();
    assertEquals(List.of("frozen0", "frozen1"), closed);
  }

  @ParameterizedTest
  @CsvSource({"0, frozen0", "40, uploading"})
  void uploadDoesNotCostItsUserAnIdleConnection(int otherMebibytes, String evicted) {
    for (int i = 0; i < 159 - 2 * otherMebibytes; i++) {
      open("frozen" + i, MIB / 2);
    }
    ClientAccount user = new ClientAccount("user");
    open("idle", user, 20 * 1024);
    new Sender(open("uploading", user, (long) otherMebibytes * MIB)).send(MIB * 3 / 4);
    loop.runPendingTasks();
    assertEquals(List.of(evicted), closed);
  }

  @Test
  void declaredSizeOfAnUploadShieldsNothingElse() {
    new Sender(open("largest", MIB + MIB / 2)).send(Upload.WINDOW_BYTES);
    for (int i = 0; i < 79; i++) {
      open("other", MIB);
    }
    assertEquals(List.of("largest"), closed);
  }

  /** The others would fill the room several times, and never finish. */
  @ParameterizedTest
  @CsvSource({"0, 1", "1, 1", "1, 10", "100, 1", "4000, 1"})
  void frozenAndTricklingUploadsLoseTheirPlaces(int bytes, int period) {
    List<Sender> trickling = senders("trickling", 150);
    trickling.forEach(sender -> sender.send(Upload.WINDOW_BYTES / 2));
    Sender slow = new Sender("slow");
    for (int check = 0; !slow.send(6000); check++) {
      assertTrue(check < MIB / 6000 + 20, "the slow upload has sent " + slow.sent);
      if (check % period == 0) {
        trickling.forEach(sender -> sender.send(bytes));
      }
      advance();
    }
  }

  /** The uploads are three times as large as the pool. */
  @ParameterizedTest
  @CsvSource({"5000, 0", "40000, 0", "150000, 0", "6000, 100", "1000000, 300"})
  void slowUploadsAllFinish(int bytesPerCheck, int frozenChecks) {
    List<Sender> slow = senders("slow", 240);
    slow.forEach(sender -> sender.send(Upload.WINDOW_BYTES));
    for (int check = 0; !slow.isEmpty(); check++) {
      assertTrue(check < 40_000, slow.size() + " uploads do not finish");
      int bytes = check < frozenChecks ? 0 : bytesPerCheck;
      slow.removeIf(sender -> sender.send(bytes));
      advance();
      assertEquals(List.of(), closed);
    }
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
      assertTrue(check < 8 * 110, slow.size() + " uploads wait");
      slow.removeIf(sender -> sender.send(10_000));
      advance();
    }
    assertEquals(Set.of("frozen"), Set.copyOf(closed));
  }

  /** Each stream of a slow connection is idle for long, because they all share its bandwidth. */
  @Test
  void burstOnASlowConnectionFinishes() {
    ConnectionMemory connection = open("slow", 0);
    List<Sender> streams = new ArrayList<>();
    for (int i = 0; i < 240; i++) {
      streams.add(new Sender(connection));
    }
    for (int turn = 0; !streams.isEmpty(); turn++) {
      Sender stream = streams.get(turn % streams.size());
      int before = stream.sent;
      if (stream.send(32 * 1024)) {
        streams.remove(stream);
      }
      if (stream.sent > before) {
        advance();
      }
      loop.runPendingTasks();
      assertEquals(List.of(), closed);
    }
  }

  @Test
  void furtherSortsWaitUntilAListEndsOrFreezes() {
    SortMemory first = sort("first", () -> true);
    sort("frozen", () -> false);
    advance();
    assertEquals(List.of("first"), admitted);

    first.close();
    advance();
    advance();
    assertEquals(List.of("first", "frozen"), admitted);
    assertEquals(30 * MIB, pool.usedBytes());

    SortMemory last = sort("last", () -> true);
    advance();
    assertEquals(List.of("first", "frozen", "dropped frozen", "last"), admitted);
    last.close();
    assertEquals(0, pool.usedBytes());
  }

  /** The responses that wait for sort memory must not keep the one that has it from reading. */
  @Test
  void sortedListsTakeNoTurnOfTheirConnection() {
    ConnectionMemory connection = open("shared", 0);
    for (int i = 0; i < 5; i++) {
      String name = "list" + i;
      MessageCursor.Source source =
          new MessageCursor.Source() {
            @Override
            public void read(long remainingBytes, Consumer<ByteString> onRead) {
              admitted.add(name);
            }

            @Override
            public boolean sorts() {
              return true;
            }

            @Override
            public void close() {}
          };
      new MessageCursor(
              new RecordingWriter() {
                @Override
                protected void onMessage(ByteString whole) {}

                @Override
                public void send(Runnable written) {
                  written.run();
                }

                @Override
                public void flush() {}
              },
              connection,
              source,
              () -> {})
          .start(ByteString.copyFromUtf8("header"), MIB);
    }
    advance();
    advance();
    assertEquals(List.of("list0", "list1", "list2", "list3", "list4"), admitted);
  }

  private SortMemory sort(String name, BooleanSupplier awaitsMember) {
    SortMemory memory =
        new SortMemory(open(name, 0), awaitsMember, () -> admitted.add("dropped " + name));
    memory.reserve(30 * MIB, () -> admitted.add(name));
    loop.runPendingTasks();
    return memory;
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
