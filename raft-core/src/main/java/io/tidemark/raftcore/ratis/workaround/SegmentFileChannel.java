package io.tidemark.raftcore.ratis.workaround;

import io.tidemark.common.failpoint.Failpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the file channel of the open log segment to reduce the kernel's work per fsync. The file's
 * content stays the same.
 *
 * <p>Ratis queries the file size before each entry. Since Linux 6.13, the next write after such a
 * query updates the file's timestamp, so the inode has to be written too. This class caches the
 * size and position.
 *
 * <p>Ratis also preallocates with one large write of zeros, which becomes one large page cache
 * entry whose blocks every fsync has to scan. This class splits that write into small ones. If the
 * fsyncs are large, it leaves a hole instead, because the zeros would double the bytes written.
 *
 * <p>Confined to the log worker.
 */
public final class SegmentFileChannel extends FileChannel {
  private static final String CHANNEL_FIELD = "fileChannel";
  private static final int PREALLOCATE_CHUNK_BYTES = 64 * 1024;

  /**
   * The zeros spare each fsync a commit of the file system's journal, which writes one or two
   * blocks. Above this many bytes per fsync, they cost more than they save.
   */
  private static final int SPARSE_BYTES_PER_FSYNC = 8 * 1024;

  private final FileChannel file;
  private final boolean fsync;
  private final LongConsumer writtenBytes;
  private boolean cached;
  private long size;
  private long position;
  private long appendedBytes;
  private long fsyncs;
  private @Nullable IOException writeFailure;

  SegmentFileChannel(FileChannel file, boolean fsync, LongConsumer writtenBytes) {
    this.file = file;
    this.fsync = fsync;
    this.writtenBytes = writtenBytes;
  }

  /**
   * Returns a task that wraps the channel of each new segment. It must run before each flush.
   *
   * @param fsync false for {@code --unsafe-no-fsync}
   */
  public static Runnable installer(RaftLog log, boolean fsync, LongConsumer writtenBytes) {
    Supplier<Object> streams =
        RatisReflection.fieldGetter(RatisReflection.getField(log, "fileLogWorker"), "out");
    AtomicReference<@Nullable Object> lastStream = new AtomicReference<>();
    return () -> {
      Object stream = streams.get();
      if (lastStream.getAndSet(stream) != stream) {
        Object buffered = RatisReflection.getField(stream, "out");
        RatisReflection.setField(
            buffered,
            CHANNEL_FIELD,
            new SegmentFileChannel(
                (FileChannel) RatisReflection.getField(buffered, CHANNEL_FIELD),
                fsync,
                writtenBytes));
      }
    };
  }

  private void cacheSizeAndPosition() throws IOException {
    if (!cached) {
      size = file.size();
      position = file.position();
      cached = true;
    }
  }

  @Override
  public long size() throws IOException {
    cacheSizeAndPosition();
    return size;
  }

  @Override
  public long position() throws IOException {
    cacheSizeAndPosition();
    return position;
  }

  @Override
  public FileChannel position(long to) throws IOException {
    cached = false;
    file.position(to);
    return this;
  }

  @Override
  public FileChannel truncate(long to) throws IOException {
    cached = false;
    file.truncate(to);
    return this;
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    if (writeFailure != null) {
      // After a partial write, closing the segment would append the start of Ratis's buffer again.
      // Recovery would take that for corruption instead of a torn write.
      throw new IOException("an earlier write to the segment has failed", writeFailure);
    }
    int written;
    try {
      written = file.write(bytes);
    } catch (IOException e) {
      writeFailure = e;
      throw e;
    }
    position += written;
    appendedBytes += written;
    writtenBytes.accept(written);
    size = Math.max(size, position);
    return written;
  }

  /** Ratis calls this only to preallocate, with zeros. */
  @Override
  public int write(ByteBuffer bytes, long offset) throws IOException {
    boolean sparse = offset >= size() && appendedBytes > fsyncs * SPARSE_BYTES_PER_FSYNC;
    int hole = sparse ? Math.max(0, bytes.remaining() - 1) : 0;
    int length = Math.min(bytes.remaining() - hole, PREALLOCATE_CHUNK_BYTES);
    int written = hole + file.write(bytes.slice(bytes.position() + hole, length), offset + hole);
    bytes.position(bytes.position() + written);
    size = Math.max(size, offset + written);
    return written;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    fsyncs++;
    if (fsync) {
      Failpoint.BEFORE_SYNC.hit();
      file.force(metadata);
      Failpoint.AFTER_SYNC.hit();
    }
  }

  @Override
  public int read(ByteBuffer dst, long offset) throws IOException {
    return file.read(dst, offset);
  }

  @Override
  public long transferTo(long offset, long count, WritableByteChannel to) throws IOException {
    return file.transferTo(offset, count, to);
  }

  @Override
  public FileLock lock(long offset, long count, boolean shared) throws IOException {
    return file.lock(offset, count, shared);
  }

  @Override
  public FileLock tryLock(long offset, long count, boolean shared) throws IOException {
    return file.tryLock(offset, count, shared);
  }

  @Override
  public int read(ByteBuffer dst) throws IOException {
    cached = false;
    return file.read(dst);
  }

  @Override
  public long read(ByteBuffer[] dst, int first, int count) throws IOException {
    cached = false;
    return file.read(dst, first, count);
  }

  @Override
  public long write(ByteBuffer[] bytes, int first, int count) throws IOException {
    cached = false;
    return file.write(bytes, first, count);
  }

  @Override
  public long transferFrom(ReadableByteChannel from, long offset, long count) throws IOException {
    cached = false;
    return file.transferFrom(from, offset, count);
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long offset, long count) throws IOException {
    cached = false;
    return file.map(mode, offset, count);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    file.close();
  }
}
