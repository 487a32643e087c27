package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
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
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.AttributeKey;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Flow;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.transport.limits.Budget;
import io.tidemark.server.transport.limits.ConnectionLimiter;
import io.tidemark.server.transport.limits.RequestLimiter;
import io.tidemark.server.transport.limits.ResponseLimiter;
import io.tidemark.server.transport.limits.SendProgressTracker;
import io.tidemark.server.transport.limits.StallDetector;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The accounts of one connection in the {@linkplain TransportLimiters budgets}. As the first
 * handler in the pipeline, it also counts the bytes transferred on the socket, which distinguishes
 * a slow client from a stalled one.
 *
 * <p>Confined to the connection's event loop.
 */
final class ClientConnection extends ChannelDuplexHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);
  private static final AttributeKey<ClientConnection> KEY =
      AttributeKey.valueOf(ClientConnection.class, "KEY");

  /**
   * Estimated heap per call, excluding headers. Sized for the largest case, a watch and its HTTP/2
   * stream.
   */
  static final int CALL_OVERHEAD_BYTES = 8 * 1024;

  /** The header fields and query parameters whose objects {@link #CALL_OVERHEAD_BYTES} covers. */
  private static final int USUAL_FIELDS = 16;

  private static final int FIELD_OVERHEAD_BYTES = 256;

  private static final Pattern ESSENTIAL_PATH =
      Pattern.compile(
          "/(livez|readyz|health)([/?].*)?|/grpc.health.v1.Health/Check"
              + "|/etcdserverpb.(Lease/LeaseKeepAlive|Auth/Authenticate)"
              + "|/v3/(lease/keepalive|auth/authenticate)");

  private static final List<Metadata.Key<String>> CLASSIFYING_HEADERS =
      Stream.of("token", "authorization", ClientOptions.PRIORITY_HEADER)
          .map(name -> Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER))
          .toList();

  private final Channel channel;
  private final TransportLimiters limiters;
  private final MethodRegistry methodRegistry;
  private final ClientAccount client;
  private final Budget.Account calls;
  private final Budget.Account inbound;
  private final Budget.Account admitted;
  private final Budget.Account parsed;
  private final Budget.Account responses;
  private final Budget.Account watchResponses;
  private final StallDetector stallDetector;
  private @Nullable SendProgressTracker progressTracker;
  private boolean anonymous;
  private long readBytes;
  private long submittedBytes;

  private ClientConnection(
      Channel channel, TransportLimiters limiters, MethodRegistry methodRegistry) {
    this.channel = channel;
    this.limiters = limiters;
    this.methodRegistry = methodRegistry;
    this.client = methodRegistry.clients().openConnection(channel.remoteAddress());
    EventLoop eventLoop = channel.eventLoop();
    this.calls = limiters.callMemory().newAccount(eventLoop);
    this.inbound = limiters.inboundBytes().newAccount(eventLoop);
    this.admitted = limiters.requestBytes().newAccount(eventLoop);
    this.parsed = limiters.parsedBytes().newAccount(eventLoop);
    this.responses = limiters.responseBytes().newAccount(eventLoop);
    this.watchResponses = limiters.watchResponseBytes().newAccount(eventLoop);
    this.stallDetector = new StallDetector(eventLoop, this::closeStalled);
  }

  /** Adds the handler to a new connection. */
  static void install(Channel channel, TransportLimiters limiters, MethodRegistry methodRegistry) {
    ClientConnection connection = new ClientConnection(channel, limiters, methodRegistry);
    channel.attr(KEY).set(connection);
    // One read can hold thousands of calls, so the connections of an event loop take turns after
    // each.
    channel
        .config()
        .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
        .maxMessagesPerRead(1);
    channel.pipeline().addFirst(connection);
    connection.anonymous =
        methodRegistry.clients().isAnonymous(connection.classifyHttp(name -> null).client());
    if (connection.anonymous) {
      limiters.anonymousConnections().add(channel);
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
  static int fieldOverheadBytes(int fields) {
    return Math.max(0, fields - USUAL_FIELDS) * FIELD_OVERHEAD_BYTES;
  }

  private void leaveAnonymous() {
    if (anonymous) {
      anonymous = false;
      limiters.anonymousConnections().remove(channel);
    }
  }

  /** Returns the handler of a connection, or of the parent connection of an HTTP/2 stream. */
  static ClientConnection of(Channel channel) {
    return (channel instanceof HttpStreamChannel ? channel.parent() : channel).attr(KEY).get();
  }

  /**
   * Returns whether a call is a health probe, a login or a lease keep-alive. A member that fails
   * them is restarted, locks its operators out, or lets the leases of live clients expire.
   */
  static boolean isEssential(@Nullable CharSequence path) {
    return path != null && ESSENTIAL_PATH.matcher(path).matches();
  }

  /**
   * Starts measuring how fast the client reads each stream's responses. Must be called before the
   * connection has any streams.
   */
  void trackSendProgress(Http2ConnectionHandler http2) {
    progressTracker = SendProgressTracker.install(http2, this::writtenBytes, this::hasUnwritten);
  }

  /**
   * Returns the attributes common to gRPC and gateway calls. They exclude the TLS session: as in
   * etcd, a client certificate does not authenticate gateway calls.
   *
   * @param callChannel this connection's channel, or that of one of its HTTP/2 streams
   */
  Attributes.Builder callAttributes(Channel callChannel) {
    return Attributes.newBuilder()
        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, callChannel.localAddress())
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, callChannel.remoteAddress())
        .set(CallAttributes.EVENT_LOOP, callChannel.eventLoop())
        .set(CallAttributes.ACCOUNT, client)
        .set(
            CallAttributes.REQUEST_LIMITERS,
            () -> new RequestLimiter(inbound, parsed, channel.eventLoop()))
        .set(
            CallAttributes.RESPONSE_LIMITERS,
            (flow, headers, watch) ->
                new ResponseLimiter(
                    (watch ? watchResponses : responses).newPermit(flow),
                    stallDetector,
                    sendProgress(callChannel, headers)));
  }

  /**
   * Returns the flow of a call before any handler has seen it, so that all its memory is charged to
   * its client.
   *
   * @param header returns the value of a header, given its lower-case name, or null
   */
  Flow classify(Function<String, @Nullable CharSequence> header, Attributes attributes) {
    Metadata metadata = new Metadata();
    for (Metadata.Key<String> key : CLASSIFYING_HEADERS) {
      CharSequence value = header.apply(key.name());
      if (value != null) {
        metadata.put(key, value.toString());
      }
    }
    try {
      Flow flow = methodRegistry.classify(metadata, attributes).flow(ByteString.EMPTY);
      if (!methodRegistry.clients().isAnonymous(flow.client())) {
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
  Flow classifyHttp(Function<String, @Nullable CharSequence> header) {
    return classify(
        name -> header.apply(name.equals("authorization") ? name : "grpc-metadata-" + name),
        Attributes.newBuilder().set(CallAttributes.ACCOUNT, client).build());
  }

  /**
   * Returns whether a call has a token that this member does not accept. Such a call is essential
   * too, because its error makes the client log in again.
   */
  boolean hasInvalidToken(Flow flow, Function<String, @Nullable CharSequence> header) {
    return methodRegistry.clients().isAnonymous(flow.client())
        && (header.apply("token") != null || header.apply("authorization") != null);
  }

  /** Returns whether the gRPC method at a path takes a stream of requests. */
  boolean isClientStreaming(CharSequence path) {
    var method = methodRegistry.find(path.toString().substring(Math.min(1, path.length())));
    return method != null && !method.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  Budget.Permit newCallPermit(Flow flow, boolean essential) {
    return essential ? calls.newEssentialPermit(flow) : calls.newPermit(flow);
  }

  Budget.Permit newInboundPermit(Flow flow, boolean essential) {
    return essential ? inbound.newEssentialPermit(flow) : inbound.newPermit(flow);
  }

  Budget.Permit newAdmissionPermit(Flow flow) {
    return admitted.newPermit(flow);
  }

  /** Returns whether a request of the declared size would currently fit. Acquires nothing. */
  boolean hasCapacityFor(long declaredBytes) {
    Budget budget = limiters.inboundBytes();
    return declaredBytes <= RequestAdmission.WINDOW_BYTES
        || budget.usedBytes() + declaredBytes <= budget.capacity();
  }

  /**
   * Returns whether a client that has no admitted request may send one that waits, because so few
   * bytes of the admitted ones have arrived.
   */
  boolean mayReadAheadOfAdmission(Flow flow) {
    Budget admission = limiters.requestBytes();
    return flow.client().get(Usage.ADMITTED_BYTES) == 0
        && limiters.inboundBytes().usedBytes() <= admission.capacity() / 2
        && admission.usedBytes() <= admission.capacity();
  }

  /**
   * Starts checking that the client keeps sending an admitted request. The bytes of the whole
   * connection count as its progress, because a client may send its requests one after another.
   */
  StallDetector.Transfer beginReceiving(Budget.Permit permit) {
    return stallDetector.begin(permit.bytes(), () -> readBytes, permit::delaysWaiter);
  }

  /** Returns the socket channel. */
  Channel channel() {
    return channel;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf bytes) {
      readBytes += bytes.readableBytes();
    }
    ctx.fireChannelRead(message);
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes) {
      submittedBytes += bytes.readableBytes();
    }
    var unused = ctx.write(message, promise);
  }

  private LongSupplier sendProgress(Channel callChannel, Metadata headers) {
    if (progressTracker == null) {
      return () -> hasUnwritten() ? writtenBytes() : StallDetector.NOTHING_TO_TRANSFER;
    }
    return callChannel instanceof HttpStreamChannel stream
        ? progressTracker.forStream(stream.streamId())
        : progressTracker.forCall(headers);
  }

  /**
   * Returns the number of bytes written to the socket. Approximate, because it subtracts Netty's
   * count of queued bytes, which includes a small overhead per buffer.
   */
  private long writtenBytes() {
    ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
    return pending == null
        ? submittedBytes
        : submittedBytes - pending.totalPendingWriteBytes() + pending.currentProgress();
  }

  private boolean hasUnwritten() {
    ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
    return pending != null && !pending.isEmpty();
  }

  private void closeStalled() {
    LOG.atWarn()
        .addKeyValue("remote-addr", channel.remoteAddress())
        .log("closing the connection of a stalled client");
    ConnectionLimiter.closeNow(channel);
  }
}
