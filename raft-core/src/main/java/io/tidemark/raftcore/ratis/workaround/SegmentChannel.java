package io.tidemark.raftcore.ratis.workaround;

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
 * Forwards the calls that Ratis makes on the file of its open log segment. Confined to the log
 * worker.
 */
public abstract class SegmentChannel extends FileChannel {
  private static final String CHANNEL_FIELD = "fileChannel";

  final FileChannel file;

  SegmentChannel(FileChannel file) {
    this.file = file;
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
        FileChannel file = (FileChannel) RatisReflection.getField(buffered, CHANNEL_FIELD);
        RatisReflection.setField(buffered, CHANNEL_FIELD, wrap(file, fsync, writtenBytes));
      }
    };
  }

  static FileChannel wrap(FileChannel file, boolean fsync, LongConsumer writtenBytes) {
    return new PreallocatingChannel(new FailStopChannel(file, fsync, writtenBytes));
  }

  @Override
  public long size() throws IOException {
    return file.size();
  }

  @Override
  public long position() throws IOException {
    return file.position();
  }

  @Override
  public FileChannel position(long to) throws IOException {
    file.position(to);
    return this;
  }

  @Override
  public FileChannel truncate(long to) throws IOException {
    file.truncate(to);
    return this;
  }

  @Override
  public int write(ByteBuffer bytes, long offset) throws IOException {
    return file.write(bytes, offset);
  }

  @Override
  public int read(ByteBuffer dst, long offset) throws IOException {
    return file.read(dst, offset);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    file.close();
  }

  @Override
  public int read(ByteBuffer dst) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long read(ByteBuffer[] dst, int first, int count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long write(ByteBuffer[] bytes, int first, int count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferTo(long offset, long count, WritableByteChannel to) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferFrom(ReadableByteChannel from, long offset, long count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long offset, long count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock lock(long offset, long count, boolean shared) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock tryLock(long offset, long count, boolean shared) {
    throw new UnsupportedOperationException();
  }
}
