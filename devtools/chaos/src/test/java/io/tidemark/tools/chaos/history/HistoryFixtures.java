package io.tidemark.tools.chaos.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.tools.chaos.history.KvResult.Success;
import java.util.List;

/** Factory methods for handwritten histories. */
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

  static KvOperation op(long startNanos, long endNanos, KvRequest kvRequest, KvResult kvResult) {
    return new KvOperation("c", kvRequest, startNanos, endNanos, kvResult);
  }

  static Success changed(long revision, KeyValue... found) {
    return new Success(MEMBER, revision, true, List.of(found));
  }

  static Success unchanged(long revision, KeyValue... found) {
    return new Success(MEMBER, revision, false, List.of(found));
  }

  /** Returns a copy of the result that comes from a second member. */
  static Success fromOtherMember(Success success) {
    return new Success(
        MEMBER + 1, success.revision(), success.changed(), success.kvs(), success.count());
  }

  static KvResult unknown() {
    return new KvResult.Unknown("UNAVAILABLE etcdserver: request timed out");
  }

  static KvResult rejected() {
    return new KvResult.Rejected("INVALID_ARGUMENT etcdserver: key is not provided");
  }

  static WatchResponse created(long revision) {
    return responseBuilder(0, revision).setCreated(true).build();
  }

  static WatchResponse eventsResponse(long revision, Event... events) {
    return responseBuilder(0, revision).addAllEvents(List.of(events)).build();
  }

  static WatchResponse progressNotify(long id, long revision) {
    return responseBuilder(id, revision).build();
  }

  static WatchResponse canceled(long compactRevision) {
    return responseBuilder(0, 9).setCanceled(true).setCompactRevision(compactRevision).build();
  }

  private static WatchResponse.Builder responseBuilder(long id, long revision) {
    return WatchResponse.newBuilder()
        .setWatchId(id)
        .setHeader(ResponseHeader.newBuilder().setRevision(revision));
  }
}
