package io.tidemark.tools.bench.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import java.io.IOException;

/** Extracts single fields from serialized responses without building protobuf messages. */
public final class ResponseScanner {
  private ResponseScanner() {}

  /** Receives each event of a watch response. */
  public interface EventListener {
    /**
     * Handles one event.
     *
     * @param timestamp the first eight bytes of the value, big-endian; 0 if the value is shorter
     */
    void onEvent(long timestamp);
  }

  /** The {@code created} and {@code canceled} flags of a watch response. */
  public record WatchFlags(boolean created, boolean canceled) {}

  /** Returns the mod revision of the first key in a range response, or 0 if there is none. */
  public static long firstModRevision(byte[] rangeResponse) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(rangeResponse);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == RangeResponse.KVS_FIELD_NUMBER) {
        in.pushLimit(in.readRawVarint32());
        return modRevision(in);
      }
      in.skipField(tag);
    }
    return 0;
  }

  private static long modRevision(CodedInputStream keyValue) throws IOException {
    for (int tag = keyValue.readTag(); tag != 0; tag = keyValue.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == KeyValue.MOD_REVISION_FIELD_NUMBER) {
        return keyValue.readInt64();
      }
      keyValue.skipField(tag);
    }
    return 0;
  }

  public static boolean txnSucceeded(byte[] txnResponse) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(txnResponse);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == TxnResponse.SUCCEEDED_FIELD_NUMBER) {
        return in.readBool();
      }
      in.skipField(tag);
    }
    return false;
  }

  public static WatchFlags scanWatchResponse(byte[] watchResponse, EventListener listener)
      throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(watchResponse);
    boolean created = false;
    boolean canceled = false;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case WatchResponse.CREATED_FIELD_NUMBER -> created = in.readBool();
        case WatchResponse.CANCELED_FIELD_NUMBER -> canceled = in.readBool();
        case WatchResponse.EVENTS_FIELD_NUMBER -> {
          int oldLimit = in.pushLimit(in.readRawVarint32());
          listener.onEvent(eventTimestamp(in, watchResponse));
          in.popLimit(oldLimit);
        }
        default -> in.skipField(tag);
      }
    }
    return new WatchFlags(created, canceled);
  }

  private static long eventTimestamp(CodedInputStream in, byte[] bytes) throws IOException {
    long timestamp = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == Event.KV_FIELD_NUMBER) {
        int oldLimit = in.pushLimit(in.readRawVarint32());
        timestamp = keyValueTimestamp(in, bytes);
        in.popLimit(oldLimit);
      } else {
        in.skipField(tag);
      }
    }
    return timestamp;
  }

  private static long keyValueTimestamp(CodedInputStream in, byte[] bytes) throws IOException {
    long timestamp = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == KeyValue.VALUE_FIELD_NUMBER) {
        int length = in.readRawVarint32();
        timestamp = length < Long.BYTES ? 0 : timestampAt(bytes, in.getTotalBytesRead());
        in.skipRawBytes(length);
      } else {
        in.skipField(tag);
      }
    }
    return timestamp;
  }

  private static long timestampAt(byte[] bytes, int offset) {
    long timestamp = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      timestamp = (timestamp << 8) | (bytes[offset + i] & 0xff);
    }
    return timestamp;
  }
}
