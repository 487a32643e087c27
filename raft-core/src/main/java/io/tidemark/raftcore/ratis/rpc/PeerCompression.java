package io.tidemark.raftcore.ratis.rpc;

import io.grpc.Codec;
import io.grpc.CompressorRegistry;
import io.grpc.stub.AbstractStub;
import io.tidemark.common.io.FastGzipOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.UUID;
import java.util.zip.GZIPInputStream;

/**
 * The gRPC message encoding of the log and the snapshots that are sent to a read replica: gzip at
 * its fastest level.
 *
 * <p>The name of the encoding contains the ID of the Raft group. Decompression bypasses the byte
 * limit of {@code PeerConnectionLimiter}, so only a sender that is exempt from that limit may use
 * it. The name also identifies the connection, whose messages no longer show the ID. Thread-safe.
 */
public final class PeerCompression implements Codec {
  /**
   * The compressors of the channels to peers, with one small entry for each cluster with a read
   * replica in this JVM. gRPC's default registry also serves an embedding application.
   */
  public static final CompressorRegistry COMPRESSORS = CompressorRegistry.newEmptyInstance();

  private static final int BUFFER_BYTES = 4096;

  private final String name;

  public PeerCompression(UUID group) {
    this.name = "gzip." + group;
  }

  /** Returns a stub that compresses its requests. */
  public <S extends AbstractStub<S>> S applyTo(S stub) {
    COMPRESSORS.register(this);
    return stub.withCompression(name);
  }

  @Override
  public String getMessageEncoding() {
    return name;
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
