package io.tidemark.server.testing;

import com.google.protobuf.ByteString;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.ResponseWriter;
import java.util.List;
import java.util.function.ToLongFunction;

/** A writer without a socket, which joins the parts of each message. */
public abstract class RecordingWriter implements ResponseWriter {
  private ByteString message = ByteString.EMPTY;
  private long size;

  /** The bytes that have been added. */
  protected long addedBytes;

  protected abstract void onMessage(ByteString whole);

  @Override
  public int room(Runnable onRoom) {
    return MemoryPool.MAX_PART_BYTES;
  }

  @Override
  public ToLongFunction<List<ByteString>> sizer() {
    return fields -> ByteString.copyFrom(fields).size();
  }

  @Override
  public void addMessage(List<ByteString> bytes) {
    startMessage(sizer().applyAsLong(bytes));
    addPart(bytes, true);
  }

  @Override
  public void startMessage(long announced) {
    size = announced;
    message = ByteString.EMPTY;
  }

  @Override
  public void addPart(List<ByteString> bytes, boolean last) {
    ByteString part = ByteString.copyFrom(bytes);
    addedBytes += part.size();
    message = message.concat(part);
    if (last != (message.size() == size)) {
      throw new AssertionError(message.size() + " bytes of a message of " + size);
    }
    if (last) {
      onMessage(message);
    }
  }
}
