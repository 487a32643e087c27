package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.statemachine.backup.bbolt.CorruptFileException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Bucket {@code key}: main revision 8, {@code _}, sub-revision 8, and {@code t} for a deletion, to
 * a serialized {@link KeyValue}, which for a deletion holds the key alone. An entry without a value
 * only says that its revision has been.
 *
 * @param pause called while it looks for rows
 */
record KeyBucket(Runnable pause) implements BucketCodec {
  static final String NAME = "key";
  private static final int KEY_BYTES = 17;
  private static final byte SEPARATOR = '_';
  private static final byte TOMBSTONE = 't';

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void write(ReadView view, EntrySink out) throws IOException {
    long newest = 0;
    try (BackupCursor records = view.backupCursor(pause)) {
      for (StoredRecord next = records.next(); next != null; next = records.next()) {
        newest = next.main();
        out.put(revisionKey(next.main(), next.sub(), next.tombstone()), value(next));
      }
    }
    // The store's revision is that of its last entry. A new store is at 1 without having any.
    if (newest < view.revision() && view.revision() > 1) {
      out.put(revisionKey(view.revision(), 0, false), ByteString.EMPTY);
    }
  }

  private static ByteString value(StoredRecord record) {
    return record.tombstone()
        ? KeyValue.newBuilder().setKey(record.kv().getKey()).build().toByteString()
        : record.kv().toByteString();
  }

  @Override
  public void read(ByteString key, ByteString value, BulkLoader into) throws CorruptFileException {
    long main = main(key);
    long sub = key.substring(9, KEY_BYTES).asReadOnlyByteBuffer().getLong();
    if (sub < 0 || sub > Integer.MAX_VALUE) {
      throw new CorruptFileException("revision " + main + " has no part " + sub);
    }
    boolean tombstone = isTombstone(key);
    if (value.isEmpty() && !tombstone) {
      return;
    }
    KeyValue pair;
    try {
      pair = KeyValue.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptFileException("revision " + main + " can't be read");
    }
    if (!tombstone && pair.getModRevision() != main) {
      throw new CorruptFileException(
          "revision " + main + " holds a key of revision " + pair.getModRevision());
    }
    into.add(new StoredRecord(main, (int) sub, tombstone, pair));
  }

  static boolean isTombstone(ByteString key) {
    return key.size() > KEY_BYTES;
  }

  /** The main revision of an entry. */
  static long main(ByteString key) throws CorruptFileException {
    boolean tombstone = key.size() == KEY_BYTES + 1 && key.byteAt(KEY_BYTES) == TOMBSTONE;
    if ((key.size() != KEY_BYTES && !tombstone) || key.byteAt(8) != SEPARATOR) {
      throw new CorruptFileException("an entry of bucket key has no revision");
    }
    long main = key.asReadOnlyByteBuffer().getLong();
    if (main <= 0) {
      throw new CorruptFileException("there is no revision " + main);
    }
    return main;
  }

  /** A revision as etcd writes it, here and in bucket {@code meta}. */
  static ByteString revisionKey(long main, int sub, boolean tombstone) {
    ByteBuffer key = ByteBuffer.allocate(tombstone ? KEY_BYTES + 1 : KEY_BYTES);
    key.putLong(main).put(SEPARATOR).putLong(sub);
    if (tombstone) {
      key.put(TOMBSTONE);
    }
    return UnsafeByteOperations.unsafeWrap(key.array());
  }
}
