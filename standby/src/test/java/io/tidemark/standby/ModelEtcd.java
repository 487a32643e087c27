package io.tidemark.standby;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.User;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand.Auth;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.mvcc.model.KeyComparator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;

/** The state of an etcd, with the effects that alarms have in its release. */
final class ModelEtcd {
  static final long LEASE_TTL_SECONDS = 30;

  final String version;
  final List<Event> history = new ArrayList<>();
  final Map<Long, Long> leaseDeadlineNanos = new TreeMap<>();
  final Set<AlarmMember> alarms = new LinkedHashSet<>();
  final Auth.Builder auth = Auth.newBuilder().setEnabled(true).setRevision(2);
  long revision = 1;
  long compactRevision = -1;
  long logIndex = 1;

  /** The alarm whose rules apply. */
  private AlarmType effect = AlarmType.NONE;

  ModelEtcd(String version) {
    this.version = version;
    addUser("root");
  }

  boolean isOld() {
    return version.startsWith("3.5.");
  }

  void alarm(AlarmRequest.AlarmAction action, AlarmMember alarm) {
    logIndex++;
    boolean had = has(alarm.getAlarm());
    var unused =
        action == AlarmRequest.AlarmAction.ACTIVATE ? alarms.add(alarm) : alarms.remove(alarm);
    if (!isOld()) {
      effect =
          has(AlarmType.CORRUPT)
              ? AlarmType.CORRUPT
              : has(AlarmType.NOSPACE) ? AlarmType.NOSPACE : AlarmType.NONE;
    } else if (had != has(alarm.getAlarm())) {
      // The first alarm of a type replaces the rules, and the last one to go ends all of them.
      effect = had ? AlarmType.NONE : alarm.getAlarm();
    }
  }

  private boolean has(AlarmType type) {
    return alarms.stream().anyMatch(alarm -> alarm.getAlarm() == type);
  }

  boolean admitsDeletions() {
    return effect != AlarmType.CORRUPT;
  }

  boolean admitsPuts() {
    return effect == AlarmType.NONE;
  }

  boolean checksPermissions() {
    return !isOld() || effect == AlarmType.NONE;
  }

  void addUser(String name) {
    logIndex++;
    auth.setRevision(auth.getRevision() + 1)
        .addUsers(User.newBuilder().setName(ByteString.copyFromUtf8(name)).addRoles("root"));
  }

  void put(String name, String value, long lease) {
    ByteString key = ByteString.copyFromUtf8(name);
    KeyValue old = keysAt(revision).get(key);
    logIndex++;
    revision++;
    KeyValue.Builder kv =
        old == null
            ? KeyValue.newBuilder().setKey(key).setCreateRevision(revision)
            : old.toBuilder();
    kv.setValue(ByteString.copyFromUtf8(value))
        .setModRevision(revision)
        .setVersion(kv.getVersion() + 1)
        .setLease(lease);
    history.add(Event.newBuilder().setKv(kv).build());
  }

  void delete(Predicate<KeyValue> which) {
    List<KeyValue> deleted = keysAt(revision).values().stream().filter(which).toList();
    logIndex++;
    revision += deleted.isEmpty() ? 0 : 1;
    for (KeyValue kv : deleted) {
      history.add(
          Event.newBuilder()
              .setType(Event.EventType.DELETE)
              .setKv(KeyValue.newBuilder().setKey(kv.getKey()).setModRevision(revision))
              .build());
    }
  }

  void revoke(long lease) {
    delete(kv -> kv.getLease() == lease);
    leaseDeadlineNanos.remove(lease);
  }

  void compact(long target) {
    logIndex++;
    compactRevision = Math.max(compactRevision, target);
    Set<KeyValue> visible = new HashSet<>(keysAt(compactRevision).values());
    history.removeIf(event ->
        event.getKv().getModRevision() < compactRevision && !visible.contains(event.getKv()));
  }

  /** Changes a value as a corrupt disk would, without a revision. */
  void corrupt(String name) {
    history.replaceAll(event ->
        event.getKv().getKey().toStringUtf8().equals(name)
            ? event.toBuilder()
                .setKv(event.getKv().toBuilder().setValue(ByteString.copyFromUtf8("corrupt")))
                .build()
            : event);
  }

  NavigableMap<ByteString, KeyValue> keysAt(long at) {
    NavigableMap<ByteString, KeyValue> keys = new TreeMap<>(KeyComparator::compare);
    for (Event event : history) {
      if (event.getKv().getModRevision() > at) {
        break;
      } else if (event.getType() == Event.EventType.PUT) {
        keys.put(event.getKv().getKey(), event.getKv());
      } else {
        keys.remove(event.getKv().getKey());
      }
    }
    return keys;
  }

  SnapshotContents snapshot() {
    return new Snapshot(
        revision,
        compactRevision,
        List.copyOf(history),
        List.copyOf(leaseDeadlineNanos.keySet()),
        auth.build());
  }

  private record Snapshot(
      long revision, long compactRevision, List<Event> events, List<Long> leases, Auth auth)
      implements SnapshotContents {
    @Override
    public boolean isCompactionFinished() {
      return true;
    }

    @Override
    public void forEachEvent(long first, long last, ObjIntConsumer<Event> visitor) {
      Map<Long, Integer> counts = new HashMap<>();
      for (Event event : events) {
        long main = event.getKv().getModRevision();
        int sub = counts.merge(main, 1, Integer::sum) - 1;
        if (first <= main && main <= last) {
          visitor.accept(event, sub);
        }
      }
    }

    @Override
    public void forEachLease(Consumer<LeaseGrantRequest> visitor) {
      leases.forEach(id ->
          visitor.accept(
              LeaseGrantRequest.newBuilder().setID(id).setTTL(LEASE_TTL_SECONDS).build()));
    }

    @Override
    public void close() {}
  }
}
