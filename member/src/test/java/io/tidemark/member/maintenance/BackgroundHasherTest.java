package io.tidemark.member.maintenance;

import static io.tidemark.member.maintenance.BackgroundHasher.BEHIND;
import static io.tidemark.member.maintenance.BackgroundHasher.HASHING;
import static io.tidemark.member.maintenance.BackgroundHasher.UNAVAILABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.api.peerpb.PeerHashKvResponse.State;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the responses of {@link BackgroundHasher} against a real store. */
@Timeout(60)
class BackgroundHasherTest {

  @TempDir Path directory;

  private final List<RuntimeException> errors = new ArrayList<>();
  private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1);
  private MvccStore store;
  private BackgroundHasher hasher;
  private long index;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory, MvccLimits.defaults());
    hasher = new BackgroundHasher(store::view, executor, errors::add);
  }

  @AfterEach
  void close() throws InterruptedException {
    hasher.close();
    executor.shutdown();
    assertTrue(executor.awaitTermination(30, TimeUnit.SECONDS));
    store.close();
    assertTrue(store.released().isDone(), "no view is left open");
    assertEquals(List.of(), errors);
  }

  private void put(String key) {
    try (WriteTxn batch = store.begin(1, ++index)) {
      batch.put(ByteString.copyFromUtf8(key), ByteString.copyFrom(new byte[1000]), 0);
      batch.finishCommand();
      batch.commit();
    }
  }

  private void compact(long revision) {
    try (WriteTxn batch = store.begin(1, ++index)) {
      batch.compact(revision);
      batch.finishCommand();
      batch.commit();
    }
  }

  private PeerHashKvResponse expectedHash(long revision) {
    try (ReadView view = store.view()) {
      return BackgroundHasher.response(State.READY, view.hash(revision).hash());
    }
  }

  /** Repeats the request until hashing has finished. */
  private PeerHashKvResponse await(PeerHashKvRequest request) {
    PeerHashKvResponse response = hasher.getOrStart(request);
    while (response.equals(HASHING)) {
      Thread.onSpinWait();
      response = hasher.getOrStart(request);
    }
    return response;
  }

  @Test
  void hashesIncrementallyAndCachesResult() {
    for (int i = 0; i < 3000; i++) {
      put("k" + i % 1000);
    }
    PeerHashKvRequest request = BackgroundHasher.request(2000, -1);
    assertEquals(HASHING, hasher.getOrStart(request));
    put("later");
    assertEquals(expectedHash(2000), await(request));
    compact(2500);
    assertEquals(
        hasher.getOrStart(request), await(request), "the hash stays cached after a compaction");
  }

  @Test
  void hashesOneRequestAtATime() {
    for (int i = 0; i < 3000; i++) {
      put("k" + i);
    }
    assertEquals(HASHING, hasher.getOrStart(BackgroundHasher.request(3001, -1)));
    assertEquals(
        expectedHash(7),
        await(BackgroundHasher.request(7, -1)),
        "the second request is served after the first");
  }

  @Test
  void requiresMatchingCompactRevision() {
    put("a");
    put("a");
    put("b");
    compact(3);
    assertEquals(UNAVAILABLE, hasher.getOrStart(BackgroundHasher.request(4, -1)));
    assertEquals(UNAVAILABLE, hasher.getOrStart(BackgroundHasher.request(4, 2)));
    assertEquals(
        UNAVAILABLE,
        hasher.getOrStart(
            BackgroundHasher.request(4, 3).toBuilder().setHashVersion(KvHash.VERSION + 1).build()));
    assertEquals(BEHIND, hasher.getOrStart(BackgroundHasher.request(4, 4)));
    assertEquals(BEHIND, hasher.getOrStart(BackgroundHasher.request(5, 3)));
    assertEquals(expectedHash(4), await(BackgroundHasher.request(4, 3)));
  }

  @Test
  void startsNoHashingAfterClose() {
    put("a");
    hasher.close();
    assertEquals(HASHING, hasher.getOrStart(BackgroundHasher.request(2, -1)));
  }
}
