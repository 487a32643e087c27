package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.backup.bbolt.CorruptFileException;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseReader;
import io.tidemark.statemachine.lease.LeaseSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Bucket {@code lease}: lease id (8) to etcd's message, id as field 1 and granted TTL in seconds as
 * field 2. The time that is left isn't told: a restored lease begins anew, as in etcd.
 */
final class LeaseBucket implements BucketCodec {
  private static final int ID = 1;
  private static final int TTL = 2;

  private record LeaseRecord(long id, long ttlSeconds) {}

  @Override
  public String name() {
    return "lease";
  }

  @Override
  public void write(ReadView view, EntrySink out) throws IOException {
    List<LeaseRecord> leases = new ArrayList<>();
    LeaseReader.forEach(view, (id, lease) -> leases.add(new LeaseRecord(id, lease.ttlSeconds())));
    for (LeaseRecord lease : leases) {
      out.put(LeaseSchema.idBytes(lease.id()), message(lease));
    }
  }

  private static ByteString message(LeaseRecord lease) throws IOException {
    int size =
        CodedOutputStream.computeInt64Size(ID, lease.id())
            + CodedOutputStream.computeInt64Size(TTL, lease.ttlSeconds());
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeInt64(ID, lease.id());
    out.writeInt64(TTL, lease.ttlSeconds());
    out.checkNoSpaceLeft();
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  @Override
  public void read(ByteString key, ByteString value, BulkLoader into) throws CorruptFileException {
    LeaseRecord granted = parse(value);
    if (!key.equals(LeaseSchema.idBytes(granted.id())) || granted.ttlSeconds() <= 0) {
      throw new CorruptFileException("a lease can't be read");
    }
    Lease lease = new Lease(granted.ttlSeconds(), Lease.NOT_LOGGED);
    into.tablePut(SystemTable.LEASE, key, LeaseSchema.row(lease));
  }

  private static LeaseRecord parse(ByteString value) throws CorruptFileException {
    long id = 0;
    long ttl = 0;
    try {
      CodedInputStream in = value.newCodedInput();
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (WireFormat.getTagFieldNumber(tag)) {
          case ID -> id = in.readInt64();
          case TTL -> ttl = in.readInt64();
          default -> in.skipField(tag);
        }
      }
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptFileException("a lease can't be read");
    } catch (IOException e) {
      throw new IllegalStateException("reading from memory failed", e);
    }
    return new LeaseRecord(id, ttl);
  }

  /** Keeps the rows of the keys that leases hold. */
  static void moved(BulkLoader into, ByteString key, long from, long to) {
    if (from != 0) {
      into.tableDelete(SystemTable.LEASE_KEY, LeaseSchema.attachment(from, key));
    }
    if (to != 0) {
      into.tablePut(SystemTable.LEASE_KEY, LeaseSchema.attachment(to, key), ByteString.EMPTY);
    }
  }
}
