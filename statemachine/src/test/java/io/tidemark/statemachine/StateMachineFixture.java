package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.WriteResponse;
import io.tidemark.statemachine.quota.QuotaRejection;
import io.tidemark.statemachine.testing.TestRequests;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A state machine on a real store in a temporary directory, with helpers that apply one entry at a
 * time.
 */
final class StateMachineFixture implements AutoCloseable {
  /** Must not change, because the store hashes of the {@link ApplyCorpus} include it. */
  static final InitialCluster INITIAL_CLUSTER =
      new InitialCluster(
          0xc1L,
          List.of(
              Member.newBuilder().setID(-5).addPeerURLs("http://b:2380").build(),
              Member.newBuilder().setID(5).setName("a").addPeerURLs("http://a:2380").build()));

  private final Path directory;
  private final List<RevisionBatch> published = new ArrayList<>();
  private final AuthStore authStore = new AuthStore();
  private final SupportedLevels levels;
  private MvccStore store;
  private EntryApplier stateMachine;
  private long index = -1;

  StateMachineFixture() {
    this(SupportedLevels.IMPLEMENTED);
  }

  StateMachineFixture(SupportedLevels levels) {
    this.levels = levels;
    try {
      directory = Files.createTempDirectory("machine");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    store = MvccStore.open(directory, MvccLimits.defaults());
    stateMachine = newStateMachine(store, authStore, levels);
  }

  static EntryApplier newStateMachine(
      MvccStore store, AuthStore authStore, SupportedLevels levels) {
    return new EntryApplier(
        store, INITIAL_CLUSTER, authStore, levels, new KvCounters(), CommandObserver.NONE);
  }

  MvccStore store() {
    return store;
  }

  AuthStore authStore() {
    return authStore;
  }

  EntryApplier stateMachine() {
    return stateMachine;
  }

  long index() {
    return index;
  }

  /** Returns all revision batches published so far, in order. */
  List<RevisionBatch> published() {
    return published;
  }

  /** Closes the store cleanly and opens it again. */
  void reopen() {
    store.close();
    store = MvccStore.open(directory, MvccLimits.defaults());
    stateMachine = newStateMachine(store, authStore, levels);
  }

  AppliedEntry apply(Command... commands) {
    return apply(List.of(commands));
  }

  AppliedEntry apply(List<Command> commands) {
    AppliedEntry applied = applyWithId(new BatchId(1, 2, index + 1), commands);
    assertEquals(commands.size(), applied.results().size());
    return applied;
  }

  /** Applies an entry as the member that responds to it, so that all its results are complete. */
  AppliedEntry applyWithId(BatchId id, List<Command> commands) {
    try (CompactionHold hold = store.holdCompaction()) {
      AppliedEntry applied = applyWithoutResponding(id, commands);
      List<CommandResult> results = new ArrayList<>();
      for (CommandResult result : applied.results()) {
        results.add(complete(commands.get(results.size()), result, store, hold));
      }
      return new AppliedEntry(
          applied.id(),
          results,
          applied.batches(),
          applied.compactRevision(),
          applied.leases(),
          applied.membersChanged());
    }
  }

  /** Applies an entry, and returns the results that every member has. */
  List<CommandResult> applyWithoutResponding(Command... commands) {
    return applyWithoutResponding(new BatchId(1, 2, index + 1), List.of(commands)).results();
  }

  AppliedEntry applyWithoutResponding(BatchId id, List<Command> commands) {
    index++;
    AppliedEntry applied =
        stateMachine.apply(
            1, index, EntryCodec.encode(id, commands.stream().map(Command::encode).toList()));
    published.addAll(applied.batches());
    return applied;
  }

  /**
   * Reads the response of an incomplete result from the history, and returns any other unchanged.
   *
   * @param hold was taken before the command was applied
   */
  static CommandResult complete(
      Command command, CommandResult result, MvccStore store, CompactionHold hold) {
    if (!(result instanceof CommandResult.Success success) || success.complete()) {
      return result;
    }
    try (ReadView view = store.view(hold)) {
      return new CommandResult.Success(
          new WriteResponse(command, success).readAll(view), success.revision());
    }
  }

  /** Applies an entry with a time, or without one if it is 0. */
  AppliedEntry applyAt(long timeMillis, Command... commands) {
    index++;
    List<ByteString> encoded = Stream.of(commands).map(Command::encode).toList();
    return stateMachine.apply(
        1, index, EntryCodec.encode(new BatchId(1, 2, index), timeMillis, encoded));
  }

  void advance() {
    index++;
    stateMachine.advance(1, index);
  }

  /** Writes an entry directly to the store, bypassing commands, to simulate a restored backup. */
  void writeDirectly(Consumer<WriteTxn> rows) {
    index++;
    try (WriteTxn batch = store.begin(1, index)) {
      rows.accept(batch);
      batch.finishCommand();
      batch.commit();
    }
  }

  private CommandResult applyOne(Command command) {
    return apply(command).results().get(0);
  }

  PutResponse put(String key, String value) {
    return put(TestRequests.put(key, value));
  }

  PutResponse put(PutRequest request) {
    return parse(applyOne(Command.put(request)), PutResponse::parseFrom);
  }

  DeleteRangeResponse delete(DeleteRangeRequest request) {
    return parse(applyOne(Command.deleteRange(request)), DeleteRangeResponse::parseFrom);
  }

  TxnResponse txn(TxnRequest request) {
    return parse(applyOne(Command.txn(request)), TxnResponse::parseFrom);
  }

  CompactionResponse compact(long revision) {
    return parse(
        applyOne(Command.of(m -> m.setCompact(TestRequests.compact(revision)))),
        CompactionResponse::parseFrom);
  }

  /**
   * Applies a command, asserts that it is rejected without creating a revision, and returns the
   * error.
   */
  EtcdError applyExpectingError(Command command) {
    long before = store.revision();
    AppliedEntry applied = apply(command);
    assertEquals(List.of(), applied.batches());
    assertEquals(before, store.revision());
    return error(applied.results().get(0));
  }

  static EtcdError error(CommandResult result) {
    if (result instanceof CommandResult.RejectedByQuota(QuotaRejection rejection)) {
      return rejection.error();
    }
    return assertInstanceOf(CommandResult.Rejected.class, result, result::toString).error();
  }

  static <T> T parse(CommandResult result, Parser<T> parser) {
    try {
      return parser.parse(
          assertInstanceOf(CommandResult.Success.class, result, result::toString).response());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("unreadable response", e);
    }
  }

  @Override
  public void close() {
    store.close();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses one response type. */
  interface Parser<T> {
    T parse(ByteString bytes) throws InvalidProtocolBufferException;
  }
}
