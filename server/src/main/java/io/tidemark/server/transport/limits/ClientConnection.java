package io.tidemark.server.transport.limits;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.common.net.EventLoops;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.rpc.Budget;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * The accounts of one connection in the {@linkplain TransportLimiters budgets}. As the first
 * handler in the pipeline, it also counts the bytes transferred on the socket, which distinguishes
 * a slow client from a stalled one.
 *
 * <p>Confined to the connection's event loop.
 */
public final class ClientConnection extends ChannelDuplexHandler {
  private static final AttributeKey<ClientConnection> KEY =
      AttributeKey.valueOf(ClientConnection.class, "KEY");

  /** The measured heap of a connection, with the header table of a client that makes few calls. */
  public static final int HEAP_BYTES = 11_776;

  private static final int INCLUDED_TABLE_BYTES = 1536;

  /** The measured heap of a TLS session, without the client's certificates. */
  private static final int TLS_BYTES = 5 * 1024;

  /** What Netty's tables keep for the most streams that a connection has had, per stream. */
  private static final int STREAM_SLOT_BYTES = 32;

  /** The header fields and query parameters whose objects {@link CallKind#heapBytes} covers. */
  private static final int USUAL_FIELDS = 16;

  private static final int FIELD_OVERHEAD_BYTES = 256;

  private static final List<Metadata.Key<String>> CLASSIFYING_HEADERS =
      Stream.of("token", "authorization", "grpcgateway-accept", ClientOptions.PRIORITY_HEADER)
          .map(name -> Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER))
          .toList();

  private final Channel channel;
  private final TransportLimiters limiters;
  private final MethodRegistry methodRegistry;
  private final ClientAccount client;
  private final Budget.Permit ownBytes;
  private final Budget.Account streams;
  private final Budget.Account calls;
  private final Budget.Account inbound;
  private final Budget.Account admitted;
  private final ConnectionMemory memory;
  private final OnDemandTimer unwrittenRecheck;
  private @Nullable Http2 http2;
  private boolean anonymous;
  private int peakStreams;
  private long decoderBytes;
  private long unwrittenBytes;
  private long submittedBytes;

  private record Http2(Http2Connection connection, LongSupplier tableBytes) {}

  private ClientConnection(
      Channel channel, TransportLimiters limiters, MethodRegistry methodRegistry) {
    this.channel = channel;
    this.limiters = limiters;
    this.methodRegistry = methodRegistry;
    this.client = methodRegistry.clients().openConnection(channel.remoteAddress());
    EventLoop eventLoop = channel.eventLoop();
    Flow flow = classifyHttp(name -> null);
    this.memory =
        limiters.memory().open(flow.client(), eventLoop, () -> EventLoops.closeNow(channel));
    this.anonymous = methodRegistry.clients().isAnonymous(flow.client());
    this.ownBytes = limiters.pool().newLongLivedAccount(eventLoop).newPermit(flow);
    this.streams = limiters.pool().newLongLivedAccount(eventLoop);
    this.calls = limiters.pool().newAccount(eventLoop);
    this.inbound = limiters.inboundBytes().newAccount(eventLoop);
    this.admitted = limiters.requestBytes().newAccount(eventLoop);
    this.unwrittenRecheck =
        new OnDemandTimer(eventLoop, Duration.ofSeconds(1), this::chargeUnwritten);
  }

  /** Adds the handler to a new connection. */
  public static void install(
      Channel channel, TransportLimiters limiters, MethodRegistry methodRegistry) {
    ClientConnection connection = new ClientConnection(channel, limiters, methodRegistry);
    channel.attr(KEY).set(connection);
    channel.config().setRecvByteBufAllocator(new LimitedRecvAllocator(connection::maxReadBytes));
    channel.pipeline().addFirst(connection);
    connection.charge(HEAP_BYTES);
    if (connection.anonymous) {
      limiters.anonymousConnections().add(channel, methodRegistry.clients().anonymous());
    }
    var unused =
        channel
            .closeFuture()
            .addListener(
                closed -> {
                  methodRegistry.clients().close(connection.client);
                  connection.leaveAnonymous();
                });
  }

  /** Returns the heap that a number of header fields take, besides their names and values. */
  public static int fieldOverheadBytes(int fields) {
    return Math.max(0, fields - USUAL_FIELDS) * FIELD_OVERHEAD_BYTES;
  }

  private void leaveAnonymous() {
    if (anonymous) {
      anonymous = false;
      limiters.anonymousConnections().remove(channel);
      ownBytes.setFlow(new Flow(client, Priority.NORMAL));
    }
  }

  /**
   * Charges heap that the connection already takes, or releases it if negative. Without room for
   * it, the oldest connections without a user are closed, or else this one if it has grown.
   */
  public void charge(long bytes) {
    if (!channel.isOpen() || ownBytes.tryResize(ownBytes.bytes() + bytes)) {
      return;
    }
    boolean grown = ownBytes.bytes() > 0 && !ConnectionLimiter.isOverflow(channel);

    ownBytes.hold(ownBytes.bytes() + bytes);
    if (anonymous && !anonymousIsWithinShare()) {
      limiters.anonymousConnections().evict((bytes + HEAP_BYTES - 1) / HEAP_BYTES);
    } else if (grown && isOverdrawn()) {
      client.recordRejection(Limit.CLIENT_MEMORY);
      channel.eventLoop().execute(() -> EventLoops.closeNow(channel));
    }
  }

  private boolean isOverdrawn() {
    return limiters.pool().bytesForConnections() < -limiters.pool().capacity() / 32;
  }

  private boolean anonymousIsWithinShare() {
    long held = classifyHttp(name -> null).client().get(Usage.LONG_LIVED_BYTES);
    return Priority.LOW.isWithinShare(held, limiters.pool().bytesForConnections());
  }

  /** Charges the tables and buffers of the connection's decoder, which never shrink. */
  public void onDecoderBytes(long bytes) {
    if (bytes > decoderBytes) {
      charge(bytes - decoderBytes);
      decoderBytes = bytes;
    }
  }

  /** Charges the TLS session. A parsed certificate takes about four times its encoded size. */
  public void useTls(SslHandler ssl) {
    charge(2 * TLS_BYTES); // its handshake takes as much again

    var unused =
        ssl.handshakeFuture()
            .addListener(
                finished -> {
                  charge(-TLS_BYTES);
                  try {
                    for (Certificate certificate :
                        ssl.engine().getSession().getPeerCertificates()) {
                      charge(4L * certificate.getEncoded().length);
                    }
                  } catch (SSLPeerUnverifiedException noCertificate) {
                    // The session holds nothing more.
                  }
                });
  }

  /** Returns the handler of a connection, or of the parent connection of an HTTP/2 stream. */
  public static ClientConnection of(Channel channel) {
    return (channel.hasAttr(KEY) ? channel : channel.parent()).attr(KEY).get();
  }

  /**
   * Switches to HTTP/2. Must be called before the connection has any streams.
   *
   * @param tableBytes the heap of the header table that the client has filled
   */
  public void useHttp2(Http2Connection connection, LongSupplier tableBytes) {
    http2 = new Http2(connection, tableBytes);
  }

  /**
   * Returns the attributes common to gRPC and gateway calls. They exclude the TLS session: as in
   * etcd, a client certificate does not authenticate gateway calls.
   *
   * @param callChannel this connection's channel, or that of one of its HTTP/2 streams
   */
  public Attributes.Builder callAttributes(Channel callChannel) {
    return Attributes.newBuilder()
        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, callChannel.localAddress())
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, callChannel.remoteAddress())
        .set(CallAttributes.EVENT_LOOP, callChannel.eventLoop())
        .set(CallAttributes.ACCOUNT, client)
        .set(CallAttributes.MEMORY, memory);
  }

  /**
   * Returns the flow of a call before any handler has seen it, so that all its memory is charged to
   * its client.
   *
   * @param header returns the value of a header, given its lower-case name, or null
   */
  public Flow classify(Function<String, @Nullable CharSequence> header, Attributes attributes) {
    Metadata metadata = new Metadata();
    for (Metadata.Key<String> key : CLASSIFYING_HEADERS) {
      CharSequence value = header.apply(key.name());
      if (value != null) {
        metadata.put(key, value.toString());
      }
    }
    try {
      Flow flow = methodRegistry.classify(metadata, attributes).flow();
      if (!methodRegistry.clients().isAnonymous(flow.client())) {
        if (anonymous) {
          memory.setClient(flow.client());
        }
        leaveAnonymous();
      }
      return flow;
    } catch (MethodRegistry.InvalidMessageException invalidPriority) {
      // The handler reports the error.
      return classify(
          name -> name.equals(ClientOptions.PRIORITY_HEADER) ? null : header.apply(name),
          attributes);
    }
  }

  /** Like {@link #classify}, for an HTTP request, whose metadata has the gateway's prefix. */
  public Flow classifyHttp(Function<String, @Nullable CharSequence> header) {
    return classify(
        name -> header.apply(name.equals("authorization") ? name : "grpc-metadata-" + name),
        Attributes.newBuilder().set(CallAttributes.ACCOUNT, client).build());
  }

  /**
   * Returns whether a call has a token that this member does not accept. Such a call is essential
   * too, because its error makes the client log in again.
   */
  public boolean hasInvalidToken(Flow flow, Function<String, @Nullable CharSequence> header) {
    return methodRegistry.clients().isAnonymous(flow.client())
        && (header.apply("token") != null || header.apply("authorization") != null);
  }

  /** Returns whether the gRPC method at a path takes a stream of requests. */
  public boolean isClientStreaming(CharSequence path) {
    var method = methodRegistry.find(path.toString().substring(Math.min(1, path.length())));
    return method != null && !method.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  /** Charges a new call to the pool. Returns null, and logs that, if the call must be rejected. */
  public Budget.@Nullable Permit tryOpenCall(
      Flow flow, boolean longLived, boolean essential, long bytes) {
    Budget.Account account = longLived ? streams : calls;
    Budget.Permit permit = essential ? account.newEssentialPermit(flow) : account.newPermit(flow);
    if (bytes == 0 || permit.tryAdd(bytes)) {
      return permit;
    }
    // Connections without a user may have used up the reserve. Two of them make room for one call.
    if (essential
        && bytes <= Budget.MAX_ESSENTIAL_BYTES
        && account.bytes() == 0
        && (ConnectionLimiter.isOverflow(channel) || limiters.anonymousConnections().evict(1))) {
      limiters.anonymousConnections().evict(1);
      permit.hold(bytes);
      return permit;
    }
    flow.client().recordRejection(Limit.CLIENT_MEMORY);
    return null;
  }

  /** Returns a permit of the pool, for the requests of a call. */
  Budget.Permit newRequestPermit(Flow flow, boolean longLived) {
    return (longLived ? streams : calls).newPermit(flow);
  }

  public long shortCallBytes() {
    return calls.bytes();
  }

  public Budget.Permit newInboundPermit(Flow flow) {
    return inbound.newPermit(flow);
  }

  Budget.Permit newAdmissionPermit(Flow flow) {
    return admitted.newPermit(flow);
  }

  private int maxReadBytes() {
    if (isOverdrawn()) {
      // Thousands of connections could grow in this turn, before those that are closed free
      // anything.
      return 16;
    }
    // HTTP/1.1 has no flow control, so the size of a read takes the place of the window.
    int bytes = http2 == null && admitted.bytes() == 0 ? httpWindow() : Integer.MAX_VALUE;
    return anonymous ? Math.min(bytes, limiters.anonymousConnections().maxReadBytes()) : bytes;
  }

  /** Returns the size above which the body of a new HTTP request needs admission. */
  public int httpWindow() {
    return limiters.isUnderPressure()
        ? RequestAdmission.SMALL_WINDOW_BYTES
        : RequestAdmission.WINDOW_BYTES;
  }

  /**
   * Returns whether a client that has no admitted request may send one that waits, because so few
   * bytes of the admitted ones have arrived.
   */
  boolean mayReadAheadOfAdmission(Flow flow) {
    Budget admission = limiters.requestBytes();
    return flow.client().get(Usage.ADMITTED_BYTES) == 0
        && limiters.pool().shortLivedBytes() <= admission.capacity() / 2
        && admission.usedBytes() <= admission.capacity();
  }

  /** Returns whether calls are handled, and not held back until the member has started. */
  public boolean isReady() {
    return methodRegistry.readiness().isOpen();
  }

  public TransportLimiters limiters() {
    return limiters;
  }

  /** Returns the socket channel. */
  public Channel channel() {
    return channel;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ctx.fireChannelRead(message);
    if (http2 != null) {
      peakStreams = Math.max(peakStreams, http2.connection().numActiveStreams());
      onDecoderBytes(
          http2.tableBytes().getAsLong()
              - INCLUDED_TABLE_BYTES
              + (long) peakStreams * STREAM_SLOT_BYTES);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    ownBytes.release();
    memory.close();
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    ctx.fireChannelReadComplete();
    chargeUnwritten();
  }

  /** Charges what waits for the socket besides large responses, such as acknowledgements. */
  private void chargeUnwritten() {
    long bytes =
        hasUnwritten() ? Math.max(0, submittedBytes - writtenBytes() - memory.bufferBytes()) : 0;
    if (bytes != unwrittenBytes) {
      charge(bytes - unwrittenBytes);
      unwrittenBytes = bytes;
    }
    if (bytes > 0) {
      unwrittenRecheck.arm();
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes) {
      submittedBytes += bytes.readableBytes();
    }
    var unused = ctx.write(message, promise);
  }

  /**
   * Returns the number of bytes written to the socket. Approximate, because it subtracts Netty's
   * count of queued bytes, which includes a small overhead per buffer.
   */
  public long writtenBytes() {
    ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
    return pending == null
        ? submittedBytes
        : submittedBytes - pending.totalPendingWriteBytes() + pending.currentProgress();
  }

  public boolean hasUnwritten() {
    ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
    return pending != null && !pending.isEmpty();
  }
}
