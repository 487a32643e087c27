package io.tidemark.raftcore.ratis.workaround;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.common.net.EventLoops;
import io.tidemark.common.net.SocketGroup;
import io.tidemark.common.net.TlsAcceptor;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections to the peer port and their memory, so that other clients cannot displace
 * members.
 *
 * <p>A connection is <em>unidentified</em> until it sends the ID of this Raft group. Members do so
 * immediately: the ID is in the service name of Tidemark's RPCs, and in the first field of Ratis's
 * requests. This is not authentication; only client certificates provide that.
 *
 * <p>An unidentified connection is closed when it exceeds a small number of bytes or streams, or
 * does not read its responses. A new connection is never rejected, because it may come from a
 * candidate: when the quota is exhausted, another connection is evicted.
 *
 * <p>Confined to the peer port's event loop. That loop must also accept the connections, so that an
 * evicted connection releases its file descriptor before the next one is accepted.
 */
public final class PeerConnectionLimiter {
  private static final Logger LOG = LoggerFactory.getLogger(PeerConnectionLimiter.class);

  /**
   * The bytes that a connection may send before it has named this Raft group. Enough for a TLS
   * handshake and the first HTTP/2 frames.
   */
  private static final int MAX_UNIDENTIFIED_BYTES = 64 << 10;

  /**
   * Counted against a connection's byte limit for each HTTP/2 frame, since gRPC keeps objects even
   * for a frame of one byte.
   */
  private static final int FRAME_OVERHEAD_BYTES = 128;

  /** The overhead of a decoded header field (RFC 9113, section 6.5.2). */
  private static final int HEADER_OVERHEAD_BYTES = 32;

  /** Each may hold a parsed request, which can take 30 times its size on the wire. */
  private static final int MAX_UNIDENTIFIED_THREADS = 8;

  private static final int MAX_UNIDENTIFIED_STREAMS = 32;
  private static final int MAX_STREAMS = 4096;

  /** Names the Raft group in a compressed call; see {@code PeerCompression}. */
  private static final AsciiString ENCODING_HEADER = AsciiString.of("grpc-encoding");

  /**
   * A connection that has not named this Raft group within this time is evicted ahead of newer
   * ones. A member needs far less.
   */
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Function<SocketAddress, Optional<TlsAcceptor>> tls;
  private final ConnectionQuota quota;
  private final SocketGroup sockets;
  private final String groupName;
  private final ByteBuf groupBytes;
  private final Set<Connection> identified = new HashSet<>();

  /** The connections that have not sent this Raft group's ID yet, oldest first. */
  private final Set<Connection> unidentified = new LinkedHashSet<>();

  private final Semaphore unidentifiedThreads = new Semaphore(MAX_UNIDENTIFIED_THREADS);

  /** The connection of the latest HEADERS frame. gRPC does not expose a call's channel. */
  private @Nullable Connection caller;

  /**
   * Creates the limiter of one member.
   *
   * @param tls returns the TLS acceptor for the address of a listener, or none for plaintext
   * @param sockets receives each connection
   */
  public PeerConnectionLimiter(
      Function<SocketAddress, Optional<TlsAcceptor>> tls,
      ConnectionQuota quota,
      UUID group,
      SocketGroup sockets) {
    this.sockets = sockets;
    this.tls = tls;
    this.quota = quota;
    this.groupName = group.toString();
    this.groupBytes =
        Unpooled.wrappedBuffer(RaftGroupId.valueOf(group).toByteString().toByteArray());
  }

  /** Makes a server pass each new connection through this limiter, and returns its builder. */
  public NettyServerBuilder install(NettyServerBuilder builder) {
    return builder.protocolNegotiator(
        new ProtocolNegotiator() {
          @Override
          public AsciiString scheme() {
            return AsciiString.of("http"); // gRPC reads it only on the client side
          }

          @Override
          public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
            return newFirstHandler(grpc);
          }

          @Override
          public void close() {}
        });
  }

  private ChannelHandler newFirstHandler(GrpcHttp2ConnectionHandler grpc) {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void handlerAdded(ChannelHandlerContext ctx) {
        Connection connection = new Connection(sockets.add(ctx.channel()));
        grpc.decoder().frameListener(new FrameInspector(grpc, connection));
        ChannelHandler plaintext = InternalProtocolNegotiators.serverPlaintext().newHandler(grpc);
        Optional<TlsAcceptor> acceptor = tls.apply(ctx.channel().parent().localAddress());
        ChannelHandler next =
            acceptor.isPresent() ? new PeerTlsHandler(acceptor.get(), plaintext) : plaintext;
        ctx.pipeline().addFirst(connection).replace(this, null, next);
        admit(connection);
      }
    };
  }

  /**
   * Limits the threads of the call whose headers the event loop is reading. While unidentified
   * connections occupy all of theirs, the event loop runs their tasks itself, and so reads no
   * faster than they are served. The returned executor is thread-safe.
   */
  public Executor limit(Executor executor) {
    Connection connection = Objects.requireNonNull(caller);
    return task -> {
      if (connection.isIdentified) {
        executor.execute(task);
      } else if (unidentifiedThreads.tryAcquire()) {
        executor.execute(
            () -> {
              try {
                task.run();
              } finally {
                unidentifiedThreads.release();
              }
            });
      } else {
        task.run();
      }
    };
  }

  private void admit(Connection connection) {
    while (!quota.tryAcquire()) {
      Connection victim = selectVictim();
      quota.recordRejection(victim.channel.remoteAddress());
      victim.close();
    }
    unidentified.add(connection);
    var unused = connection.channel.closeFuture().addListener(closed -> connection.release());
  }

  /**
   * Selects the connection to evict. Among those that have not named this Raft group, it is the
   * oldest if that is over 5 s old, or else the oldest from the host with the most, so that a flood
   * does not interrupt the handshake of a member on another host. The others may be half-open, so
   * the longest idle of them is evicted instead once they hold more than three quarters of the
   * quota.
   */
  private Connection selectVictim() {
    if (identified.size() > 3 * unidentified.size()) {
      return Collections.min(identified, Comparator.comparingLong(c -> c.lastReadNanos));
    }
    Connection oldest = unidentified.iterator().next();
    if (System.nanoTime() - oldest.acceptedNanos > STALE_NANOS) {
      return oldest;
    }
    Map<Object, Integer> perHost = new HashMap<>();
    unidentified.forEach(c -> perHost.merge(c.host, 1, Integer::sum));
    return Collections.max(unidentified, Comparator.comparing(c -> perHost.get(c.host)));
  }

  /** The first handler of a connection's pipeline; it sees the bytes before TLS does. */
  private final class Connection extends ChannelInboundHandlerAdapter {
    private final Channel channel;
    private final Object host;
    private final long acceptedNanos = System.nanoTime();
    private volatile boolean isIdentified;
    private long receivedBytes;
    private long lastReadNanos;

    Connection(Channel channel) {
      this.channel = channel;
      this.host =
          channel.remoteAddress() instanceof InetSocketAddress inet ? inet.getAddress() : "unix";
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      int bytes = ((ByteBuf) message).readableBytes();
      lastReadNanos = System.nanoTime();
      // Pass the bytes on before counting them: they may name the Raft group, which lifts the byte
      // limit.
      ctx.fireChannelRead(message);
      charge(bytes);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
      if (!isIdentified && !channel.isWritable()) {
        reject("the client does not read its responses");
      }
      ctx.fireChannelWritabilityChanged();
    }

    void identify() {
      isIdentified = true;
      if (unidentified.remove(this)) {
        identified.add(this);
      }
    }

    void charge(int bytes) {
      receivedBytes += bytes;
      if (!isIdentified && receivedBytes > MAX_UNIDENTIFIED_BYTES) {
        reject("too much data without this cluster's ID");
      }
    }

    void reject(String reason) {
      if (channel.isOpen()) {
        LOG.atWarn()
            .addKeyValue("remote-addr", channel.remoteAddress())
            .addKeyValue("error", reason)
            .log("closed connection on peer endpoint; only members should connect to this port");
        close();
      }
    }

    void close() {
      EventLoops.closeNow(channel);
      release();
    }

    void release() {
      if (unidentified.remove(this) || identified.remove(this)) {
        quota.release(acceptedNanos);
      }
    }
  }

  /**
   * Looks for this Raft group's ID in a connection's HTTP/2 frames, and enforces the connection's
   * limits. Once a limit is exceeded, drops the remaining frames of the same read.
   */
  private final class FrameInspector extends Http2FrameListenerDecorator {
    private final GrpcHttp2ConnectionHandler grpc;
    private final Connection connection;
    private long largestHeaderBytes;

    FrameInspector(GrpcHttp2ConnectionHandler grpc, Connection connection) {
      super(grpc.decoder().frameListener());
      this.grpc = grpc;
      this.connection = connection;
    }

    /** Netty's decoder calls this overload for every HEADERS frame. */
    @Override
    public void onHeadersRead(
        ChannelHandlerContext ctx,
        int streamId,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean exclusive,
        int padding,
        boolean endOfStream)
        throws Http2Exception {
      if (!connection.isIdentified
          && (String.valueOf(headers.path()).contains(groupName)
              || String.valueOf(headers.get(ENCODING_HEADER)).contains(groupName))) {
        connection.identify();
      }
      connection.charge(FRAME_OVERHEAD_BYTES);
      int maxStreams = connection.isIdentified ? MAX_STREAMS : MAX_UNIDENTIFIED_STREAMS;
      if (grpc.connection().numActiveStreams() > maxStreams) {
        connection.reject("more than " + maxStreams + " concurrent streams");
      }
      if (!connection.isIdentified && ctx.channel().isOpen()) {
        checkDecodedSize(headers);
      }
      if (ctx.channel().isOpen()) {
        caller = connection;
        super.onHeadersRead(
            ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
      }
    }

    /** An open call retains its headers, in which one byte of HPACK can repeat 4 KiB. */
    private void checkDecodedSize(Http2Headers headers) {
      long bytes = 0;
      for (Map.Entry<CharSequence, CharSequence> field : headers) {
        bytes += field.getKey().length() + field.getValue().length() + HEADER_OVERHEAD_BYTES;
      }
      largestHeaderBytes = Math.max(largestHeaderBytes, bytes);
      if (largestHeaderBytes * grpc.connection().numActiveStreams() > MAX_UNIDENTIFIED_BYTES) {
        connection.reject("too many headers without this cluster's ID");
      }
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
        throws Http2Exception {
      // Search the raw bytes for the group ID: a leader's first request can be megabytes long and
      // would exceed the byte limit before it is parsed.
      if (!connection.isIdentified && ByteBufUtil.indexOf(groupBytes, data) >= 0) {
        connection.identify();
      }
      connection.charge(FRAME_OVERHEAD_BYTES);
      return ctx.channel().isOpen()
          ? super.onDataRead(ctx, streamId, data, padding, endOfStream)
          : 0;
    }
  }
}
