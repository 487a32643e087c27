package io.tidemark.raftcore.ratis.workaround;

import io.tidemark.common.failpoint.Failpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends to a segment and fsyncs it, and refuses every append after one has failed. After a
 * partial write, closing the segment would otherwise append the start of Ratis's buffer again.
 * Recovery would take that for corruption instead of a torn write.
 */
final class FailStopChannel extends SegmentChannel {
  private final boolean fsync;
  private final LongConsumer writtenBytes;
  private @Nullable IOException writeFailure;

  FailStopChannel(FileChannel file, boolean fsync, LongConsumer writtenBytes) {
    super(file);
    this.fsync = fsync;
    this.writtenBytes = writtenBytes;
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    if (writeFailure != null) {
      throw new IOException("an earlier write to the segment has failed", writeFailure);
    }
    try {
      int written = file.write(bytes);
      writtenBytes.accept(written);
      return written;
    } catch (IOException e) {
      writeFailure = e;
      throw e;
    }
  }

  @Override
  public void force(boolean metadata) throws IOException {
    if (fsync) {
      Failpoint.BEFORE_SYNC.hit();
      file.force(metadata);
      Failpoint.AFTER_SYNC.hit();
    }
  }
}
