package io.tidemark.it.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.tidemark.it.kv.OverloadIT.prefix;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.MemberClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Writes to a member over a direct connection, and knows the events that this must have caused.
 * Keys are grouped in directories. Thread-safe.
 */
final class StoreModel {
  /** The values are slices of this, so that the history takes little memory. */
  private static final ByteString NOISE = Attacker.put("noise", 2 << 20).getValue();

  final MemberClient client;
  private final List<Event> history = new ArrayList<>();
  private final Map<String, KeyValue> current = new TreeMap<>();
  private final Random random = new Random(0);

  StoreModel(MemberClient client) {
    this.client = client;
  }

  /** Returns puts of new values to some of the numbered keys of a directory. */
  synchronized TxnRequest puts(String directory, int from, int to, int valueBytes) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = from; i < to; i++) {
      int offset = random.nextInt(NOISE.size() - valueBytes);
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(copyFromUtf8(directory + "/" + (10_000 + i)))
          .setValue(NOISE.substring(offset, offset + valueBytes));
    }
    return txn.build();
  }

  /** Writes the first keys of a directory, in revisions that fit the ring with their prev_kv. */
  void write(String directory, int keys, int valueBytes) {
    int step = Math.max(1, 500_000 / valueBytes);
    for (int from = 0; from < keys; from += step) {
      write(puts(directory, from, Math.min(keys, from + step), valueBytes));
    }
  }

  void write(TxnRequest puts) {
    record(puts, client.txn(puts).orThrow().getHeader().getRevision());
  }

  /** Adds puts that have succeeded. */
  synchronized void record(TxnRequest puts, long revision) {
    for (RequestOp op : puts.getSuccessList()) {
      PutRequest put = op.getRequestPut();
      KeyValue previous = current.get(put.getKey().toStringUtf8());
      Event.Builder event = Event.newBuilder();
      event
          .getKvBuilder()
          .setKey(put.getKey())
          .setValue(put.getValue())
          .setLease(put.getLease())
          .setModRevision(revision)
          .setCreateRevision(previous == null ? revision : previous.getCreateRevision())
          .setVersion(previous == null ? 1 : previous.getVersion() + 1);
      history.add((previous == null ? event : event.setPrevKv(previous)).build());
      current.put(put.getKey().toStringUtf8(), event.getKv());
    }
  }

  static DeleteRangeRequest.Builder deletion(String directory) {
    RangeRequest range = prefix(directory);
    return DeleteRangeRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd());
  }

  synchronized void delete(String directory) {
    long revision = client.delete(deletion(directory).build()).orThrow().getHeader().getRevision();
    for (KeyValue previous : kvs(directory)) {
      Event.Builder event = Event.newBuilder().setType(Event.EventType.DELETE).setPrevKv(previous);
      event.getKvBuilder().setKey(previous.getKey()).setModRevision(revision);
      history.add(event.build());
      current.remove(previous.getKey().toStringUtf8());
    }
  }

  /** Discards all history, and returns the compact revision. */
  long compact() {
    write("compacted", 1, 1); // the events of the compact revision lose their prev_kv
    long revision = revision();
    client.compact(revision).orThrow();
    return revision;
  }

  long revision() {
    return client.get("none").orThrow().getHeader().getRevision();
  }

  /** Returns the current keys of a directory, in order. */
  synchronized List<KeyValue> kvs(String directory) {
    return current.values().stream().filter(kv -> isIn(directory, kv)).toList();
  }

  /** Returns the events of a directory from a revision on, with {@code prev_kv}. */
  synchronized List<Event> events(String directory, long from) {
    return history.stream()
        .filter(event -> event.getKv().getModRevision() >= from && isIn(directory, event.getKv()))
        .toList();
  }

  private static boolean isIn(String directory, KeyValue kv) {
    return kv.getKey().toStringUtf8().startsWith(directory + "/");
  }
}
