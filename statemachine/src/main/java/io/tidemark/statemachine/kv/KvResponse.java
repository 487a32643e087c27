package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.common.memory.MessageEncoder;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.read.EarlierWrites;
import io.tidemark.mvcc.read.RangeScan;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fields of a serialized response, of any size. They are bytes and {@link RangeScan}s, whose
 * key-values are encoded from a view as the client takes them. Refers to no view itself. Used by
 * one thread at a time.
 */
public final class KvResponse {
  /** The heap of a {@link Part} with its scan, without their bytes and keys. */
  private static final int PART_BYTES = 320;

  /** The heap of a {@link Part} that has no scan, without its bytes. */
  private static final int PLAIN_PART_BYTES = 96;

  /** Some bytes, or else a scan. */
  private record Part(ByteString bytes, @Nullable RangeScan scan) {
    long size() {
      return scan == null ? bytes.size() : scan.bytes();
    }

    long heapBytes() {
      return scan == null ? PLAIN_PART_BYTES + bytes.size() : PART_BYTES;
    }
  }

  private final List<Part> parts = new ArrayList<>(2);
  private long size;

  // The part in which the last read began, and its offset.
  private int current;
  private long currentOffset;

  /** Returns the fields of a {@code RangeResponse} that follow its header. */
  static KvResponse ofRange(ReadView view, RangeQuery query, EarlierWrites earlierWrites) {
    RangeScan scan = view.scan(query, earlierWrites, RangeResponse.KVS_FIELD_NUMBER);
    return new KvResponse().add(scan).add(ResponseEncoder.rangeTail(scan.more(), scan.count()));
  }

  KvResponse add(ByteString bytes) {
    int last = parts.size() - 1;
    if (last >= 0 && parts.get(last).scan == null) {
      parts.set(last, new Part(parts.get(last).bytes.concat(bytes), null));
    } else {
      parts.add(new Part(bytes, null));
    }
    return grow(bytes.size());
  }

  KvResponse add(RangeScan scan) {
    if (scan.bytes() > 0) {
      parts.add(new Part(ByteString.EMPTY, scan));
    }
    return grow(scan.bytes());
  }

  KvResponse add(KvResponse fields) {
    for (Part part : fields.parts) {
      if (part.scan == null) {
        add(part.bytes);
      } else {
        add(part.scan);
      }
    }
    return this;
  }

  /** Adds an operation's response to the fields of a {@code TxnResponse}. */
  KvResponse addOperation(int fieldNumber, ByteString head, KvResponse rest) {
    int bytes = head.size() + rest.size(); // the room for a header keeps this from overflowing
    ByteString prefix = MessageEncoder.fieldPrefix(fieldNumber, bytes);
    return add(MessageEncoder.fieldPrefix(
            TxnResponse.RESPONSES_FIELD_NUMBER, prefix.size() + bytes))
        .add(prefix.concat(head))
        .add(rest);
  }

  /** Leaves room for the header below the 2 GiB that protobuf allows. */
  private KvResponse grow(long bytes) {
    size += bytes;
    if (size > Integer.MAX_VALUE - PART_BYTES) {
      throw new ResponseTooLargeException(Integer.MAX_VALUE);
    }
    return this;
  }

  public int size() {
    return (int) size;
  }

  /** Returns the first bytes, which are encoded already, and forgets their key-values. */
  public ByteString takeFirst() {
    ByteString first = ByteString.EMPTY;
    boolean contiguous = true;
    for (Part part : parts) {
      ByteString bytes = part.scan == null ? part.bytes : part.scan.takeFirst();
      first = contiguous ? first.concat(bytes) : first;
      contiguous &= bytes.size() == part.size();
    }
    return first;
  }

  /**
   * Returns about {@code targetBytes} from an offset on, which must not be below that of an earlier
   * call. Blocks on disk I/O.
   *
   * @param view can read the {@link #oldestRevision}
   */
  public ByteString read(ReadView view, long offset, long targetBytes) {
    while (currentOffset + parts.get(current).size() <= offset) {
      currentOffset += parts.get(current++).size();
    }
    ByteString bytes = ByteString.EMPTY;
    long from = offset - currentOffset;
    for (int i = current; i < parts.size() && bytes.size() < targetBytes; i++, from = 0) {
      RangeScan scan = parts.get(i).scan;
      if (scan == null) {
        bytes = bytes.concat(parts.get(i).bytes.substring((int) from));
      } else {
        bytes = bytes.concat(view.read(scan, from, Long.MAX_VALUE, targetBytes - bytes.size()));
      }
    }
    return bytes;
  }

  /** Returns all bytes, instead of {@link #takeFirst}. Blocks on disk I/O. */
  public ByteString readAll(ReadView view) {
    ByteString first = takeFirst();
    return first.size() == size ? first : first.concat(read(view, first.size(), Long.MAX_VALUE));
  }

  /** Returns the heap that this object needs, without the keys of its request. */
  public long heapBytes() {
    return parts.stream().mapToLong(Part::heapBytes).sum();
  }

  /** Returns the heap that a read may need, besides its target size. */
  public long readBytes() {
    return scans().mapToLong(RangeScan::largestBytes).max().orElse(0);
  }

  /** Returns the oldest revision that {@link #read} reads, or the maximum if it reads none. */
  public long oldestRevision() {
    return scans().mapToLong(RangeScan::revision).min().orElse(Long.MAX_VALUE);
  }

  private Stream<RangeScan> scans() {
    return parts.stream().map(Part::scan).filter(Objects::nonNull);
  }
}
