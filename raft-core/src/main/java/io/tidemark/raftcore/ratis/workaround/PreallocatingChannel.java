package io.tidemark.raftcore.ratis.workaround;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Preallocates a segment so that the kernel has little work per fsync. Its content stays the same.
 *
 * <p>To see whether it must preallocate, Ratis queries the file size before each entry. Since Linux
 * 6.13, the next write after such a query updates the file's timestamp, so the inode has to be
 * written too. This class caches the size and position.
 *
 * <p>Ratis also preallocates with one large write of zeros, which becomes one large page cache
 * entry whose blocks every fsync has to scan. This class splits that write into small ones. If the
 * fsyncs are large, it leaves a hole instead, because the zeros would double the bytes written.
 *
 * <p>Confined to the log worker.
 */
final class PreallocatingChannel extends SegmentChannel {
  private static final int PREALLOCATE_CHUNK_BYTES = 64 * 1024;

  /**
   * The zeros spare each fsync a commit of the file system's journal, which writes one or two
   * blocks. Above this many bytes per fsync, they cost more than they save.
   */
  private static final int SPARSE_BYTES_PER_FSYNC = 8 * 1024;

  private boolean cached;
  private long size;
  private long position;
  private long appendedBytes;
  private long fsyncs;

  PreallocatingChannel(FileChannel file) {
    super(file);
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
    return super.position(to);
  }

  @Override
  public FileChannel truncate(long to) throws IOException {
    cached = false;
    return super.truncate(to);
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    int written = file.write(bytes);
    position += written;
    appendedBytes += written;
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
    file.force(metadata);
  }
}
