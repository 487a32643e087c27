package io.tidemark.raftcore.transport;

import io.grpc.Codec;
import io.grpc.CompressorRegistry;
import io.tidemark.common.io.FastGzipOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;

/**
 * The gRPC message encoding of the log and the snapshots that are sent to a read replica: gzip at
 * its fastest level. Thread-safe.
 */
public final class PeerCompression implements Codec {
  public static final Codec GZIP = new PeerCompression();

  /** For the channels to peers. gRPC's default registry also serves an embedding application. */
  public static final CompressorRegistry COMPRESSORS = CompressorRegistry.newEmptyInstance();

  private static final int BUFFER_BYTES = 4096;

  static {
    COMPRESSORS.register(GZIP);
  }

  private PeerCompression() {}

  @Override
  public String getMessageEncoding() {
    return "gzip";
  }

  @Override
  public OutputStream compress(OutputStream out) throws IOException {
    return new FastGzipOutputStream(out, BUFFER_BYTES);
  }

  @Override
  public InputStream decompress(InputStream in) throws IOException {
    return new GZIPInputStream(in, BUFFER_BYTES);
  }
}
