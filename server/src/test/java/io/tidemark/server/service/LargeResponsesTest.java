package io.tidemark.server.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeRequest.SortOrder;
import io.tidemark.api.etcdserverpb.RangeRequest.SortTarget;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.server.testing.Conditions;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.request.RequestLimits;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that responses with key-values arrive whole, although they far exceed the read limit. */
@Timeout(60)
final class LargeResponsesTest {
  private static final int MIB = 1024 * 1024;
  private static final int KEYS = 300;

  /** One size for each of the ways in which the store keeps a value. */
  private static final int[] VALUE_BYTES = {100, 4_000, 80_000};

  private static final ByteString FIRST = ByteString.copyFromUtf8("k");
  private static final ByteString END = ByteString.copyFromUtf8("l");

  @TempDir Path data;
  private SingleMemberCluster server;
  private ServiceFixture services;
  private KVGrpc.KVBlockingStub kv;
  private final MemoryPool pool = new MemoryPool(64 * MIB, MIB);

  /** The stored key-values, in key order. */
  private final List<KeyValue> stored = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    server = SingleMemberCluster.start(data);
    kv = KVGrpc.newBlockingStub(server.channel);
    services = new ServiceFixture(server.member);
    services.pool = pool;
    services.validator = new AdmissionValidator(new RequestLimits(100_000, 2 * MIB));
    services.heap = new MemoryBudget.Heap(8 * MIB, services.heap.threads());
    new KvService(services.newContext(), MIB).register(services.methodRegistry);

    Random random = new Random(1);
    while (stored.size() < KEYS) {
      long revision = services.store.revision() + 1;
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < 30; i++) {
        byte[] value = new byte[VALUE_BYTES[i % VALUE_BYTES.length]];
        random.nextBytes(value);
        KeyValue created =
            KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8("k%03d".formatted(stored.size())))
                .setValue(ByteString.copyFrom(value))
                .setCreateRevision(revision)
                .setModRevision(revision)
                .setVersion(1)
                .build();
        stored.add(created);
        txn.addSuccess(put(created.getKey(), created.getValue()));
      }
      assertEquals(revision, kv.txn(txn.build()).getHeader().getRevision());
    }
    long bytes = stored.stream().mapToLong(KeyValue::getSerializedSize).sum();
    assertTrue(bytes > 7 * services.heap.largestReadBytes());
  }

  @AfterEach
  void stop() {
    services.close();
    server.close();
  }

  @Test
  void readsArriveWholeInEveryOrder() throws Exception {
    RangeRequest descending = all().setSortOrder(SortOrder.DESCEND).build();
    assertRange(Lists.reverse(stored), range(descending));

    RangeRequest byValue = all().setSortTarget(SortTarget.VALUE).build();
    assertRange(
        sorted(
            Comparator.comparing(
                KeyValue::getValue, ByteString.unsignedLexicographicalComparator())),
        range(byValue));

    RangeRequest newestFirst =
        all().setSortTarget(SortTarget.MOD).setSortOrder(SortOrder.DESCEND).build();
    List<KeyValue> byRevision = sorted(Comparator.comparing(KeyValue::getModRevision).reversed());
    assertRange(byRevision, range(newestFirst));

    TxnRequest readOnly =
        TxnRequest.newBuilder()
            .addSuccess(op(descending))
            .addSuccess(op(all().build()))
            .addSuccess(op(newestFirst))
            .build();
    TxnResponse response = TxnResponse.parseFrom(call(KVGrpc.getTxnMethod(), readOnly));
    assertEquals(3, response.getResponsesCount());
    assertRange(Lists.reverse(stored), response.getResponses(0).getResponseRange());
    assertRange(stored, response.getResponses(1).getResponseRange());
    assertRange(byRevision, response.getResponses(2).getResponseRange());
  }

  /** The list needs nothing older than its revision, so it keeps no history and cannot expire. */
  @ParameterizedTest
  @EnumSource(
      value = SortTarget.class,
      names = {"KEY", "MOD", "VALUE"})
  void listOutlastsWritesAndTheCompactionOfItsOwnRevision(SortTarget target) throws Exception {
    for (KeyValue overwritten : stored.subList(0, 30)) {
      var unused =
          kv.txn(TxnRequest.newBuilder().addSuccess(put(overwritten.getKey(), END)).build());
    }
    RangeRequest request = all().setSortTarget(target).setSortOrder(SortOrder.DESCEND).build();
    RangeResponse expected = range(request);
    FakeServerCall call = services.callPaused(KVGrpc.getRangeMethod(), request);
    Conditions.await(() -> services.store.pinnedViews() == 1);

    long revision = services.store.revision();
    assertEquals(KEYS, kv.deleteRange(deleteAll().toBuilder().clearPrevKv().build()).getDeleted());
    var unused =
        kv.compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    assertEquals(0, services.store.pinnedBytes());

    call.resumeParts();
    assertRange(expected.getKvsList(), RangeResponse.parseFrom(awaitResponse(call)));
  }

  private void occupyScanThreads(int clients, int tasksEach, CountDownLatch end) {
    Runnable scan = () -> Uninterruptibles.awaitUninterruptibly(end);
    for (int client = 0; client < clients; client++) {
      Flow flow = new Flow(new ClientAccount("busy" + client), Priority.NORMAL);
      for (int i = 0; i < tasksEach; i++) {
        services.readExecutors.scans().execute(new FairExecutor.Task(flow, 1, null, scan));
      }
    }
  }

  @Test
  void noReadWaitsForTheScansOfOneOtherClient() throws Exception {
    CountDownLatch scansEnd = new CountDownLatch(1);
    occupyScanThreads(1, 100, scansEnd);
    assertRange(stored, range(all().build()));
    assertEquals(KEYS, range(all().setSortTarget(SortTarget.VALUE).build()).getKvsCount());
    scansEnd.countDown();
  }

  @Test
  void onlyReadsOfManyKeysWaitForTheScansOfOthers() throws Exception {
    CountDownLatch scansEnd = new CountDownLatch(1);
    MemoryBudget.Heap heap = MemoryBudget.DEFAULT.heap();
    occupyScanThreads(heap.readThreads() + heap.spareScanThreads(), 1, scansEnd);
    RangeRequest keys = all().setKeysOnly(true).build();
    RangeRequest oldest = keys.toBuilder().setSortTarget(SortTarget.CREATE).setLimit(1).build();
    TxnRequest lock =
        TxnRequest.newBuilder().addSuccess(put(END, END)).addSuccess(op(oldest)).build();
    TxnRequest many =
        TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(10, op(keys).build())).build();
    List<FakeServerCall> scans =
        List.of(
            services.call(KVGrpc.getTxnMethod(), many),
            services.call(
                KVGrpc.getTxnMethod(), many.toBuilder().addSuccess(put(END, END)).build()),
            services.call(
                KVGrpc.getRangeMethod(), keys.toBuilder().setSortTarget(SortTarget.VALUE).build()));

    assertEquals(KEYS, range(keys).getKvsCount());
    assertEquals(1, range(oldest).getKvsCount());
    assertEquals(2, TxnResponse.parseFrom(call(KVGrpc.getTxnMethod(), lock)).getResponsesCount());
    scans.forEach(scan -> assertTrue(scan.messages.isEmpty()));

    scansEnd.countDown();
    for (FakeServerCall scan : scans) {
      assertTrue(awaitResponse(scan).size() > KEYS);
    }
  }

  @Test
  void deletionReturnsAllPreviousValues() throws Exception {
    DeleteRangeResponse response =
        DeleteRangeResponse.parseFrom(call(KVGrpc.getDeleteRangeMethod(), deleteAll()));

    assertEquals(services.store.revision(), response.getHeader().getRevision());
    assertEquals(KEYS, response.getDeleted());
    assertKeyValues(stored, response.getPrevKvsList());
  }

  @Test
  void writeReturnsItsRangesAlthoughAPhysicalCompactionFollowsAtOnce() throws Exception {
    services.deferProposalResults = true;
    FakeServerCall call = services.call(KVGrpc.getTxnMethod(), readingWrite());
    Runnable deliverResult = services.deferredResults.take();
    long revision = services.store.revision();

    // The compaction is applied before the member has begun to read the response.
    long later = kv.put(PutRequest.newBuilder().setKey(FIRST).build()).getHeader().getRevision();
    var unused = kv.compact(CompactionRequest.newBuilder().setRevision(later).build());
    CompletableFuture<Void> physical = services.store.physicalCompaction(later);
    assertFalse(physical.isDone());
    deliverResult.run();

    assertReadingWrite(revision, call);
    physical.get();
  }

  @Test
  void physicalCompactionFinishesAlthoughTheClientOfAWriteDoesNotRead() throws Exception {
    long idleBytes = pool.usedBytes();
    services.deferProposalResults = true;
    FakeServerCall call = services.call(KVGrpc.getTxnMethod(), readingWrite());
    call.pauseParts();
    services.deferredResults.take().run();
    long revision = services.store.revision();

    long later = kv.put(PutRequest.newBuilder().setKey(FIRST).build()).getHeader().getRevision();
    var unused =
        kv.compact(CompactionRequest.newBuilder().setRevision(later).setPhysical(true).build());
    assertTrue(call.messages.isEmpty());

    call.resumeParts();
    assertReadingWrite(revision, call);
    call.listener.onComplete();
    Conditions.await(() -> pool.usedBytes() <= idleBytes && services.store.pinnedViews() == 0);
  }

  /** The pool has no room to describe so many operations, and their response needs far less. */
  @ParameterizedTest
  @EnumSource(
      value = RequestOp.RequestCase.class,
      names = {"REQUEST_PUT", "REQUEST_RANGE", "REQUEST_DELETE_RANGE"})
  void manyOperationsHoldOnlyTheirShortResponse(RequestOp.RequestCase kind) throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(put(END, END));
    for (int i = 1; i < 30_000; i++) {
      ByteString key = ByteString.copyFromUtf8("absent" + i);
      txn.addSuccess(
          switch (kind) {
            case REQUEST_PUT -> put(key, key);
            case REQUEST_RANGE -> op(RangeRequest.newBuilder().setKey(key).build());
            default ->
                RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key));
          });
    }

    FakeServerCall call = callWithSmallPool(txn.build());
    assertEquals(30_000, TxnResponse.parseFrom(awaitResponse(call)).getResponsesCount());
    assertFalse(CallAttributes.memory(call.getAttributes()).isClosed());
  }

  /** The pool has room for the request or for the source of its response, but not for both. */
  @Test
  void responseTakesTheMemoryOfItsRequest() throws Exception {
    FakeServerCall call = callWithSmallPool(writeThenReads(12_500));

    TxnResponse response = TxnResponse.parseFrom(awaitResponse(call));
    assertEquals(1 + 12_500, response.getResponsesCount());
    assertRange(stored.subList(0, 1), response.getResponses(12_500).getResponseRange());
    assertFalse(CallAttributes.memory(call.getAttributes()).isClosed());
  }

  @Test
  void responseThatCanNeverFitFailsOnlyItsCall() throws Exception {
    long revision = services.store.revision();
    FakeServerCall call = callWithSmallPool(writeThenReads(20_000));

    assertEquals(RpcStatus.RESPONSE_TOO_LARGE, call.closed.get());
    assertEquals(revision + 1, services.store.revision());
    assertFalse(CallAttributes.memory(call.getAttributes()).isClosed());
  }

  private FakeServerCall callWithSmallPool(TxnRequest txn) {
    services.pool = new MemoryPool(16 * MIB, MIB);
    return services.call(KVGrpc.getTxnMethod(), txn);
  }

  private TxnRequest writeThenReads(int reads) {
    RequestOp read = op(RangeRequest.newBuilder().setKey(stored.get(0).getKey()).build()).build();
    return TxnRequest.newBuilder()
        .addSuccess(put(END, END))
        .addAllSuccess(Collections.nCopies(reads, read))
        .build();
  }

  /** Reads all keys before and after it empties the first one, and then deletes the others. */
  private TxnRequest readingWrite() {
    DeleteRangeRequest others = deleteAll().toBuilder().setKey(stored.get(1).getKey()).build();
    return TxnRequest.newBuilder()
        .addSuccess(op(all().build()))
        .addSuccess(put(stored.get(0).getKey(), ByteString.EMPTY))
        .addSuccess(op(all().setSortOrder(SortOrder.DESCEND).build()))
        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(others))
        .addSuccess(op(all().build()))
        .build();
  }

  private void assertReadingWrite(long revision, FakeServerCall call) throws Exception {
    List<KeyValue> changed = new ArrayList<>(stored);
    changed.set(
        0, stored.get(0).toBuilder().clearValue().setModRevision(revision).setVersion(2).build());

    TxnResponse response = TxnResponse.parseFrom(awaitResponse(call));
    assertEquals(revision, response.getHeader().getRevision());
    assertRange(stored, response.getResponses(0).getResponseRange());
    assertRange(Lists.reverse(changed), response.getResponses(2).getResponseRange());
    assertKeyValues(
        stored.subList(1, KEYS),
        response.getResponses(3).getResponseDeleteRange().getPrevKvsList());
    assertRange(changed.subList(0, 1), response.getResponses(4).getResponseRange());
  }

  /** Ties remain in ascending key order. */
  private List<KeyValue> sorted(Comparator<KeyValue> order) {
    return stored.stream().sorted(order).toList();
  }

  private RangeResponse range(RangeRequest request) throws Exception {
    return RangeResponse.parseFrom(call(KVGrpc.getRangeMethod(), request));
  }

  private ByteString call(MethodDescriptor<?, ?> method, MessageLite request) throws Exception {
    FakeServerCall call = services.call(method, request);
    ByteString response = awaitResponse(call);
    call.listener.onComplete();
    return response;
  }

  private static ByteString awaitResponse(FakeServerCall call) throws Exception {
    Conditions.await(() -> !call.messages.isEmpty() || call.closed.isDone());
    assertFalse(call.messages.isEmpty(), () -> call.closed.join().toString());
    return call.messages.take();
  }

  private static void assertRange(List<KeyValue> expected, RangeResponse response) {
    assertEquals(expected.size(), response.getCount());
    assertFalse(response.getMore());
    assertKeyValues(expected, response.getKvsList());
  }

  /** The values are too large to print. */
  private static void assertKeyValues(List<KeyValue> expected, List<KeyValue> actual) {
    assertEquals(keysOf(expected), keysOf(actual));
    assertTrue(expected.equals(actual), "the values or their revisions differ");
  }

  private static List<String> keysOf(List<KeyValue> kvs) {
    return kvs.stream().map(each -> each.getKey().toStringUtf8()).toList();
  }

  private static RangeRequest.Builder all() {
    return RangeRequest.newBuilder().setKey(FIRST).setRangeEnd(END);
  }

  private static DeleteRangeRequest deleteAll() {
    return DeleteRangeRequest.newBuilder().setKey(FIRST).setRangeEnd(END).setPrevKv(true).build();
  }

  private static RequestOp.Builder op(RangeRequest range) {
    return RequestOp.newBuilder().setRequestRange(range);
  }

  private static RequestOp.Builder put(ByteString key, ByteString value) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value));
  }
}
