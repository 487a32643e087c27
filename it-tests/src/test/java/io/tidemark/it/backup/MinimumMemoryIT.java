package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.abort;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Cgroup;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a member in a cgroup of 256 MiB applies, replays and restores the largest write of
 * every kind. The keys below {@code a} are read and overwritten, those below {@code b} are deleted,
 * and those below {@code c} are revoked with their lease.
 */
@ResourceIntensive
@SuppressWarnings("NullAway.Init")
final class MinimumMemoryIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /**
   * For the member's upload or restore of the archive. So small a member has no optimizing
   * compiler, and compresses and encrypts the 800 MB of the largest store at a few megabytes per
   * second.
   */
  private static final Duration ARCHIVE_TIMEOUT = Duration.ofMinutes(6);

  private static final ApplyLimits LIMITS = FeatureLevel.BASELINE.limits();
  private static final int REQUEST_BYTES = 1_550_000;

  /** Far more than the member builds on its heap, and little enough for this JVM to parse. */
  private static final int RESPONSE_BYTES = 64 << 20;

  /** The keys that a sorted range returns. The member keeps twice as many while it sorts. */
  private static final int SORTED_KEY_BYTES = 4 << 20;

  private static final long LEASE = 7;
  private static final String OK = "OK";

  /** How the data got into the store. */
  enum Form {
    WRITTEN,
    RESTORED
  }

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;

  private Cgroup cgroup;
  private ProcessCluster cluster;
  private MemberSpec spec;
  private MemberClient client;
  private ArchiveFixture archive;
  private int keys;
  private int keyBytes;
  private int valueBytes;

  @Tag("long")
  @Timeout(value = 25, unit = TimeUnit.MINUTES)
  @ParameterizedTest
  @CsvSource({
    "WRITTEN, 128, 8, 1500000",
    "RESTORED, 128, 8, 1500000",
    "WRITTEN, 32000, 8, 8191",
    "WRITTEN, 32000, 8, 2047",
    "RESTORED, 32000, 8, 8191",
    "WRITTEN, 300000, 8, 8",
    "WRITTEN, 8000, 4000, 8"
  })
  void largestWrites(Form form, int keyCount, int keySize, int valueSize) throws Exception {
    start(form, keyCount, keySize, valueSize);
    applyAndReplay();
    long revision = revision();
    archive.awaitRevision(revision, ARCHIVE_TIMEOUT);
    String timeline = archive.ranges().get(0).timeline();
    assertRestoresSnapshot();
    client.compact(revision()).orThrow();
    assertRestoresSnapshot();
    List<Long> counts = counts();

    erase();
    restoreInCgroup(
        "backup", "restore", archive.url(), "--key-file=" + archive.keyFile(), "--latest");
    restart(spec);
    assertEquals(counts, counts());

    erase();
    restart(
        spec.withFlags(
            "--restore-url=" + archive.url(),
            "--restore-key-file=" + archive.keyFile(),
            "--restore-timeline=" + timeline,
            "--restore-to-revision=" + revision),
        ARCHIVE_TIMEOUT);
    assertEquals(counts, counts());
    assertFalse(cgroup.hadOomKill());
  }

  private void start(Form form, int keyCount, int keySize, int valueSize) throws Exception {
    keys = keyCount;
    keyBytes = keySize;
    valueBytes = valueSize;
    try {
      cgroup = clusters.register(Cgroup.withMemoryLimit(256 << 20));
    } catch (IOException e) {
      abort("cannot create a cgroup: " + e);
    }
    archive = ArchiveFixture.create(directory.resolve("archive").toString(), directory);
    cluster =
        clusters.register(
            ClusterSpec.of(1)
                .flags("--max-txn-ops=100000")
                .startAfter(member -> {
                  spec = member.spec();
                  member.setCgroup(cgroup);
                  member.setSpec(spec.withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", "")));
                }));
    client = cluster.client(0).withTimeout(TIMEOUT);
    var granted =
        client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(9999).build());
    load("a", 0);
    load("b", 0);
    load("c", LEASE);
    if (form == Form.RESTORED) {
      saveAndRestoreSnapshot();
    } else {
      cluster.kill(0);
    }
    restart(spec.withFlags(archive.memberFlags()));
  }

  private void load(String prefix, long lease) {
    Random random = new Random(1);
    int perTxn = Math.min(5_000, REQUEST_BYTES / (keyBytes + valueBytes + 16));
    for (int first = 0; first < keys; first += perTxn) {
      int offset = first;
      IntFunction<RequestOp.Builder> puts =
          i -> {
            byte[] value = new byte[valueBytes];
            random.nextBytes(value);
            return op(put(prefix, offset + i).setLease(lease).setValue(ByteString.copyFrom(value)));
          };
      assertEquals(OK, write(txn(Math.min(perTxn, keys - first), puts)));
    }
  }

  private void applyAndReplay() throws Exception {
    int puts = Math.min(keys, Math.min(LIMITS.maxOperations(), REQUEST_BYTES / (keyBytes + 16)));
    long pair = keyBytes + valueBytes + 200L;
    int returned = (int) Math.min(keys / 2, RESPONSE_BYTES / pair);
    int kept = (int) Math.min(puts, LIMITS.maxKeptValueBytes() / valueBytes + 1);
    CompletableFuture<Long> deletions = watchUntilDeleted(2 * keys);

    RangeRequest.Builder all = RangeRequest.newBuilder().setKey(utf8("a")).setRangeEnd(utf8("d"));
    RangeRequest.Builder sorted =
        all.clone()
            .setSortTarget(RangeRequest.SortTarget.VALUE)
            .setSortOrder(RangeRequest.SortOrder.DESCEND);
    assertWriteReturns(all.clone().setLimit(returned));
    assertWriteReturns(
        sorted.setLimit(Math.min(returned / 2, SORTED_KEY_BYTES / (keyBytes + 200))));
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(utf8("a"))
            .setRangeEnd(utf8("d"))
            .setTarget(Compare.CompareTarget.VALUE)
            .setResult(Compare.CompareResult.NOT_EQUAL);
    assertEquals(OK, write(reading(all.clone().setCountOnly(true)).addCompare(compare)));

    assertEquals(OK, write(txn(kept, i -> op(put("a", i).setIgnoreValue(true)))));
    if (kept < puts) {
      assertEquals(
          EtcdError.TXN_KEEPS_TOO_MUCH.message(),
          write(txn(kept + 1, i -> op(put("a", i).setIgnoreValue(true)))));
    }
    int previous = Math.min(puts, returned);
    assertEquals(OK, write(txn(previous, i -> op(put("a", keys - 1 - i).setPrevKv(true)))));
    TxnRequest.Builder overwrites = txn(puts - 1, i -> op(put("a", i)));
    assertEquals(OK, write(txn(1, i -> RequestOp.newBuilder().setRequestTxn(overwrites))));
    IntFunction<RequestOp.Builder> tiny = i -> op(PutRequest.newBuilder().setKey(utf8("e" + i)));
    assertEquals(OK, write(txn(LIMITS.maxOperations(), tiny)));
    assertEquals(EtcdError.TOO_MANY_OPS.message(), write(txn(LIMITS.maxOperations() + 1, tiny)));

    assertEquals(OK, write(deleting(utf8("b"), key("b", returned), true)));
    assertEquals(OK, write(deleting(utf8("b"), utf8("c"), false)));
    try {
      var revoked =
          client.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE).build());
    } catch (RuntimeException e) {
      assertEquals(EtcdError.TIMEOUT.message(), Status.fromThrowable(e).getDescription());
    }
    assertEquals(2L * keys * valueBytes, deletions.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));

    int hash = hash();
    cluster.kill(0);
    restart(cluster.member(0).spec());
    assertEquals(hash, hash());
    assertEquals(List.of((long) keys, 0L, 0L), counts());
  }

  private void assertRestoresSnapshot() {
    int hash = hash();
    saveAndRestoreSnapshot();
    restart(spec);
    assertEquals(hash, hash());
    assertFalse(cgroup.hadOomKill());
  }

  private void saveAndRestoreSnapshot() {
    String file = directory.resolve("snapshot.db").toString();
    ExternalCommand.Result saved =
        TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(0), "snapshot", "save", file).run();
    assertEquals(0, saved.exitCode(), saved::describe);
    erase();
    restoreInCgroup("snapshot", "restore", file);
  }

  private void erase() {
    cluster.kill(0);
    Directories.deleteRecursively(spec.dataDir());
  }

  private void restoreInCgroup(String... arguments) {
    ExternalCommand.Result result =
        ExternalCommand.of(cgroup.commandPrefix())
            .withArgs(Product.script("tidemarkctl").toString())
            .withArgs(arguments)
            .withArgs(spec.initialClusterFlags().toArray(String[]::new))
            .run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
  }

  private void restart(MemberSpec next) {
    restart(next, TIMEOUT);
  }

  private void restart(MemberSpec next, Duration readyTimeout) {
    MemberProcess member = cluster.member(0);
    member.setSpec(next);
    member.start();
    member.awaitReadyLine(readyTimeout);
    cluster.awaitServing(0);
  }

  /** Returns OK or the error. As in etcd, a large write may time out and still be applied. */
  private String write(TxnRequest.Builder txn) {
    CallResult<?> result = client.txn(txn.build());
    if (result.isSuccess()) {
      return OK;
    }
    String error = result.describe().substring(result.describe().indexOf(' ') + 1);
    if (!error.equals(EtcdError.TIMEOUT.message())) {
      return error;
    }
    Await.until("the write to be applied", TIMEOUT, () -> client.get("z").isSuccess());
    return OK;
  }

  private void assertWriteReturns(RangeRequest.Builder range) {
    RangeResponse response =
        client.txn(reading(range).build()).orThrow().getResponses(0).getResponseRange();
    assertEquals(range.getLimit(), response.getKvsCount());
    assertEquals(3L * keys, response.getCount());
  }

  private long revision() {
    return client.get("z").orThrow().getHeader().getRevision();
  }

  private int hash() {
    return client.hashKv(revision()).orThrow().getHash();
  }

  private List<Long> counts() {
    return List.of(count("a", "b"), count("b", "c"), count("c", "d"));
  }

  private long count(String from, String end) {
    RangeRequest.Builder range =
        RangeRequest.newBuilder().setKey(utf8(from)).setRangeEnd(utf8(end));
    return client.range(range.setCountOnly(true).build()).orThrow().getCount();
  }

  /** Watches with previous values, and completes with the size of the deleted ones. */
  private CompletableFuture<Long> watchUntilDeleted(int expected) {
    CompletableFuture<Long> result = new CompletableFuture<>();
    StreamObserver<WatchResponse> responses =
        new StreamObserver<>() {
          private int deleted;
          private long bytes;

          @Override
          public void onNext(WatchResponse response) {
            for (var event : response.getEventsList()) {
              if (event.getKv().getVersion() == 0) {
                deleted++;
                bytes += event.getPrevKv().getValue().size();
              }
            }
            if (response.getCanceled()) {
              onError(new AssertionError(response.getCancelReason()));
            } else if (deleted == expected) {
              result.complete(bytes);
            }
          }

          @Override
          public void onError(Throwable error) {
            result.completeExceptionally(error);
          }

          @Override
          public void onCompleted() {
            onError(new AssertionError("the stream ended"));
          }
        };
    WatchCreateRequest.Builder request =
        WatchCreateRequest.newBuilder()
            .setKey(utf8("a"))
            .setRangeEnd(utf8("f"))
            .setStartRevision(revision() + 1)
            .setPrevKv(true)
            .setFragment(true);
    WatchGrpc.newStub(client.channel())
        .watch(responses)
        .onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
    return result;
  }

  private static TxnRequest.Builder txn(int count, IntFunction<RequestOp.Builder> operation) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < count; i++) {
      txn.addSuccess(operation.apply(i));
    }
    return txn;
  }

  /** Returns a transaction that also writes, so that it passes through the log. */
  private static TxnRequest.Builder reading(RangeRequest.Builder range) {
    return txn(1, i -> RequestOp.newBuilder().setRequestRange(range))
        .addSuccess(op(PutRequest.newBuilder().setKey(utf8("z"))));
  }

  private static TxnRequest.Builder deleting(ByteString from, ByteString end, boolean prevKv) {
    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(end).setPrevKv(prevKv);
    return txn(1, i -> RequestOp.newBuilder().setRequestDeleteRange(delete));
  }

  private static RequestOp.Builder op(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put);
  }

  private PutRequest.Builder put(String prefix, int number) {
    return PutRequest.newBuilder().setKey(key(prefix, number));
  }

  private ByteString key(String prefix, int number) {
    return utf8(prefix + "%07d".formatted(number) + "k".repeat(keyBytes - 8));
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
