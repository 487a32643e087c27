package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.metadatapb.LeaseRecord;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.bbolt.BboltReader;
import io.tidemark.mvcc.model.StoredRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/** Reads the contents of a snapshot from a file in etcd's format. */
final class SnapshotFileContents implements SnapshotContents {
  private final SnapshotFileReader reader;
  private final BboltReader file;

  SnapshotFileContents(Path path) throws IOException {
    this.reader = SnapshotFileReader.open(path, SnapshotFileReader.HashCheck.REQUIRED);
    this.file = reader.bbolt();
  }

  @Override
  public long revision() throws IOException {
    return SnapshotRestorer.lastRevision(file, compactRevision());
  }

  @Override
  public long compactRevision() throws IOException {
    return MetaBucket.compactRevision(file);
  }

  @Override
  public boolean isCompactionFinished() throws IOException {
    return MetaBucket.isCompactionFinished(file);
  }

  @Override
  public void forEachEvent(long first, long last, ObjIntConsumer<Event> visitor)
      throws IOException {
    file.forEachEntry(
        KeyBucket.NAME,
        (key, value) -> {
          long main = KeyBucket.mainRevision(key);
          StoredRecord record = main < first || main > last ? null : KeyBucket.parse(key, value);
          if (record != null) {
            visitor.accept(toEvent(record), record.sub());
          }
        });
  }

  private static Event toEvent(StoredRecord record) {
    return record.tombstone()
        ? Event.newBuilder()
            .setType(Event.EventType.DELETE)
            .setKv(KeyValue.newBuilder().setKey(record.kv().getKey()).setModRevision(record.main()))
            .build()
        : Event.newBuilder().setKv(record.kv()).build();
  }

  @Override
  public void forEachLease(Consumer<LeaseGrantRequest> visitor) throws IOException {
    file.forEachEntry(
        "lease",
        (key, value) -> {
          LeaseRecord lease = Buckets.parse(LeaseRecord.parser(), value, "lease");
          visitor.accept(
              LeaseGrantRequest.newBuilder().setID(lease.getId()).setTTL(lease.getTtl()).build());
        });
  }

  @Override
  public StandbyCommand.Auth auth() throws IOException {
    StandbyCommand.Auth.Builder auth = StandbyCommand.Auth.newBuilder().setRevision(1);
    file.forEachEntry(
        "auth",
        (key, value) -> {
          if (key.equals(Buckets.AUTH_ENABLED)) {
            auth.setEnabled(value.equals(ByteString.copyFrom(new byte[] {1})));
          } else if (key.equals(Buckets.AUTH_REVISION) && value.size() == Long.BYTES) {
            auth.setRevision(Math.max(1, value.asReadOnlyByteBuffer().getLong()));
          }
        });
    file.forEachEntry(
        "authUsers", (key, value) -> auth.addUsers(Buckets.parse(User.parser(), value, "user")));
    file.forEachEntry(
        "authRoles", (key, value) -> auth.addRoles(Buckets.parse(Role.parser(), value, "role")));
    return auth.build();
  }

  @Override
  public void close() throws IOException {
    reader.close();
  }
}
