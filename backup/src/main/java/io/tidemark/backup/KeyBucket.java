package io.tidemark.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.Buckets.EntrySink;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.backup.bbolt.Value;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.history.BackupCursor.Row;
import io.tidemark.mvcc.model.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Codec for etcd's {@code key} bucket, which holds the MVCC history.
 *
 * <p>A key is the main revision (8 bytes), {@code _}, the sub-revision (8 bytes) and, for a
 * tombstone, {@code t}. The value is a serialized {@link KeyValue}, which for a tombstone contains
 * only the key. An entry with an empty value is a placeholder that only records its revision.
 */
final class KeyBucket {
  static final String NAME = "key";
  private static final int KEY_BYTES = 17;
  private static final byte SEPARATOR = '_';
  private static final byte TOMBSTONE = 't';

  private KeyBucket() {}

  static void export(ReadView view, EntrySink entrySink, Runnable throttle) {
    ByteString last = entrySink.lastKey();
    ByteBuffer from = (last.isEmpty() ? revisionKey(0, 0, false) : last).asReadOnlyByteBuffer();
    long newest = from.getLong();
    int sub = (int) from.getLong(from.position() + 1);
    try (BackupCursor records = view.backupCursor(newest, sub, throttle)) {
      boolean withValues = !entrySink.isMeasuring();
      for (Row row = records.nextRow(withValues); row != null; row = records.nextRow(withValues)) {
        StoredRecord next = row.record();
        newest = next.main();
        entrySink.put(revisionKey(next.main(), next.sub(), next.tombstone()), valueOf(row));
      }
    }
    // etcd derives the current revision from the last entry, so add an empty entry if none has that
    // revision. A new store needs none: it starts at revision 1.
    if (newest < view.revision() && view.revision() > 1) {
      entrySink.accept(revisionKey(view.revision(), 0, false), ByteString.EMPTY);
    }
  }

  private static Value valueOf(Row row) {
    KeyValue kv = row.record().kv();
    if (row.record().tombstone()) {
      kv = KeyValue.newBuilder().setKey(kv.getKey()).build();
    }
    int omitted = row.omittedBytes();
    // A length is encoded like a uint32, and an empty value has no field.
    int omittedField =
        omitted == 0
            ? 0
            : CodedOutputStream.computeUInt32Size(KeyValue.VALUE_FIELD_NUMBER, omitted) + omitted;
    return new KeyValueEncoder(kv, kv.getSerializedSize() + omittedField);
  }

  private record KeyValueEncoder(KeyValue kv, int size) implements Value {
    @Override
    public void copyTo(byte[] page, int offset) throws IOException {
      CodedOutputStream out = CodedOutputStream.newInstance(page, offset, size);
      kv.writeTo(out);
      out.checkNoSpaceLeft();
    }
  }

  static void restore(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    StoredRecord record = parse(key, value);
    if (record != null) {
      loader.add(record);
    }
  }

  /** Returns the change that an entry holds, or null for a placeholder. */
  static @Nullable StoredRecord parse(ByteString key, ByteString value)
      throws CorruptFileException {
    long main = mainRevision(key);
    long sub = key.substring(9, KEY_BYTES).asReadOnlyByteBuffer().getLong();
    if (sub < 0 || sub > Integer.MAX_VALUE) {
      throw new CorruptFileException("revision " + main + " has an invalid sub-revision " + sub);
    }
    boolean tombstone = isTombstone(key);
    if (value.isEmpty() && !tombstone) {
      return null;
    }
    KeyValue kv = parseValue(main, value);
    if (!tombstone && kv.getModRevision() != main) {
      throw new CorruptFileException(
          "revision " + main + " contains a key with mod revision " + kv.getModRevision());
    }
    return new StoredRecord(main, (int) sub, tombstone, kv);
  }

  static KeyValue parseValue(long main, ByteString value) throws CorruptFileException {
    try {
      return KeyValue.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptFileException("revision " + main + " has a malformed value");
    }
  }

  static boolean isTombstone(ByteString key) {
    return key.size() > KEY_BYTES;
  }

  /** Parses the main revision from a bucket key. */
  static long mainRevision(ByteString key) throws CorruptFileException {
    boolean tombstone = key.size() == KEY_BYTES + 1 && key.byteAt(KEY_BYTES) == TOMBSTONE;
    if ((key.size() != KEY_BYTES && !tombstone) || key.byteAt(8) != SEPARATOR) {
      throw new CorruptFileException("malformed revision in the key bucket");
    }
    long main = key.asReadOnlyByteBuffer().getLong();
    if (main <= 0) {
      throw new CorruptFileException("invalid revision " + main);
    }
    return main;
  }

  /** Encodes a revision in etcd's format, which the {@code meta} bucket also uses. */
  static ByteString revisionKey(long main, int sub, boolean tombstone) {
    ByteBuffer key = ByteBuffer.allocate(tombstone ? KEY_BYTES + 1 : KEY_BYTES);
    key.putLong(main).put(SEPARATOR).putLong(sub);
    if (tombstone) {
      key.put(TOMBSTONE);
    }
    return UnsafeByteOperations.unsafeWrap(key.array());
  }
}
