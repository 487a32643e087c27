package io.tidemark.it.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.it.history.KvResult.Success;
import java.util.List;

/** Short spellings for hand-made histories. */
final class HistoryFixtures {
  private static final long MEMBER = 1;

  private HistoryFixtures() {}

  static KeyValue kv(String key, String value, long create, long mod, long version) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .setCreateRevision(create)
        .setModRevision(mod)
        .setVersion(version)
        .build();
  }

  static Event put(KeyValue kv) {
    return Event.newBuilder().setKv(kv).build();
  }

  static Event put(KeyValue kv, KeyValue previous) {
    return put(kv).toBuilder().setPrevKv(previous).build();
  }

  static Event delete(String key, long mod, KeyValue previous) {
    return Event.newBuilder()
        .setType(Event.EventType.DELETE)
        .setKv(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(mod))
        .setPrevKv(previous)
        .build();
  }

  static EventLog log(Event... events) {
    return new EventLog(List.of(events));
  }

  static KvOperation op(long began, long ended, KvRequest action, KvResult outcome) {
    return new KvOperation("c", action, began, ended, outcome);
  }

  static Success changed(long revision, KeyValue... found) {
    return new Success(MEMBER, revision, true, List.of(found));
  }

  static Success seen(long revision, KeyValue... found) {
    return new Success(MEMBER, revision, false, List.of(found));
  }

  /** The same response from another member than the one that all others come from. */
  static Success fromOtherMember(Success done) {
    return new Success(MEMBER + 1, done.revision(), done.changed(), done.found(), done.count());
  }

  static KvResult unknown() {
    return new KvResult.Unknown("UNAVAILABLE etcdserver: request timed out");
  }

  static KvResult rejected() {
    return new KvResult.Rejected("INVALID_ARGUMENT etcdserver: key is not provided");
  }

  static WatchResponse created(long revision) {
    return answer(0, revision).setCreated(true).build();
  }

  static WatchResponse list(long revision, Event... events) {
    return answer(0, revision).addAllEvents(List.of(events)).build();
  }

  static WatchResponse bookmark(long id, long revision) {
    return answer(id, revision).build();
  }

  static WatchResponse canceled(long compactRevision) {
    return answer(0, 9).setCanceled(true).setCompactRevision(compactRevision).build();
  }

  private static WatchResponse.Builder answer(long id, long revision) {
    return WatchResponse.newBuilder()
        .setWatchId(id)
        .setHeader(ResponseHeader.newBuilder().setRevision(revision));
  }
}
