package io.tidemark.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseSchema;
import java.io.IOException;

/**
 * Codec for etcd's {@code lease} bucket. The key is the lease ID (8 bytes); the value is etcd's
 * lease message with the ID (field 1) and the granted TTL in seconds (field 2). The remaining TTL
 * is not exported, so a restored lease starts with its full TTL, as in etcd.
 */
final class LeaseBucket implements BucketCodec {
  private static final int ID_FIELD_NUMBER = 1;
  private static final int TTL_FIELD_NUMBER = 2;

  private record LeaseRecord(long id, long ttlSeconds) {}

  @Override
  public String name() {
    return "lease";
  }

  @Override
  public void export(ReadView view, EntrySink entrySink) throws IOException {
    BucketCodec.scan(
        view,
        SystemTable.LEASE,
        (key, row) -> {
          long ttlSeconds = LeaseSchema.decodeLease(row).ttlSeconds();
          entrySink.put(key, encode(new LeaseRecord(LeaseSchema.decodeId(key), ttlSeconds)));
        });
  }

  private static ByteString encode(LeaseRecord lease) throws IOException {
    int size =
        CodedOutputStream.computeInt64Size(ID_FIELD_NUMBER, lease.id())
            + CodedOutputStream.computeInt64Size(TTL_FIELD_NUMBER, lease.ttlSeconds());
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeInt64(ID_FIELD_NUMBER, lease.id());
    out.writeInt64(TTL_FIELD_NUMBER, lease.ttlSeconds());
    out.checkNoSpaceLeft();
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    LeaseRecord parsed = parse(value);
    if (!key.equals(LeaseSchema.encodeId(parsed.id())) || parsed.ttlSeconds() <= 0) {
      throw new CorruptFileException("malformed lease in the lease bucket");
    }
    Lease lease = new Lease(parsed.ttlSeconds(), Lease.NOT_LOGGED);
    loader.tablePut(SystemTable.LEASE, key, LeaseSchema.encodeLease(lease));
  }

  private static LeaseRecord parse(ByteString value) throws CorruptFileException {
    long id = 0;
    long ttl = 0;
    try {
      CodedInputStream in = value.newCodedInput();
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (WireFormat.getTagFieldNumber(tag)) {
          case ID_FIELD_NUMBER -> id = in.readInt64();
          case TTL_FIELD_NUMBER -> ttl = in.readInt64();
          default -> in.skipField(tag);
        }
      }
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptFileException("malformed lease in the lease bucket");
    } catch (IOException e) {
      throw new IllegalStateException("unexpected I/O error while reading from memory", e);
    }
    return new LeaseRecord(id, ttl);
  }
}
