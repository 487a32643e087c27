package io.tidemark.it.kv;

import static io.tidemark.it.support.ByteArrayMarshaller.MARSHALLER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one hostile client to one member. It keeps a fixed number of calls open, which
 * bounds the memory that it can make a server use. All calls run on one event loop.
 */
final class Attack implements AutoCloseable {
  /** The HTTP/2 flow-control window of each stream. */
  static final int WINDOW_BYTES = 64 << 10;

  static final long READ_NOTHING = 0;
  static final long READ_ALL = Long.MAX_VALUE;

  /** Counts of calls since the attack began, and of the bytes that arrived on its sockets. */
  record Progress(long open, long completed, long failed, long receivedBytes) {}

  final boolean loggedIn;
  final List<ManagedChannel> channels = new ArrayList<>();
  final Set<String> errors = ConcurrentHashMap.newKeySet();
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final AtomicLong open = new AtomicLong();
  private final AtomicLong completed = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong receivedBytes = new AtomicLong();

  Attack(int port, int connections, @Nullable String token) {
    loggedIn = token != null;
    Metadata headers = new Metadata();
    if (token != null) {
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }
    for (int i = 0; i < connections; i++) {
      channels.add(
          NettyChannelBuilder.forAddress("127.0.0.1", port)
              .usePlaintext()
              .disableRetry()
              .directExecutor()
              .eventLoopGroup(loop)
              .channelFactory(this::newCountingSocket)
              .flowControlWindow(WINDOW_BYTES)
              .maxInboundMessageSize(Integer.MAX_VALUE)
              .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
              .build());
    }
  }

  private NioSocketChannel newCountingSocket() {
    NioSocketChannel socket = new NioSocketChannel();
    socket
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object data) {
                receivedBytes.addAndGet(((ByteBuf) data).readableBytes());
                context.fireChannelRead(data);
              }
            });
    return socket;
  }

  /**
   * Opens calls, and replaces each one when it ends: immediately after a success, and otherwise
   * after a backoff.
   *
   * @param request the only message of each call, or null to send none
   * @param readBytes the response bytes after which a call is cancelled and counts as completed
   */
  void keepOpen(
      int calls, MethodDescriptor<?, ?> method, @Nullable Message request, long readBytes) {
    start(calls, new CallSpec(method, request, readBytes, 0, Math.min(2L * calls, 1000)));
  }

  /** Sends a unary request repeatedly, with a pause after each response. */
  void repeat(MethodDescriptor<?, ?> method, Message request, long pauseMillis) {
    start(1, new CallSpec(method, request, READ_ALL, pauseMillis, pauseMillis));
  }

  /** Returns when the member has received the headers of all calls that were opened so far. */
  void awaitDelivery() {
    for (ManagedChannel channel : channels) {
      try {
        // A connection delivers its streams in order, and an invalid request waits in no queue.
        var unused =
            KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(60, SECONDS)
                .range(RangeRequest.getDefaultInstance());
      } catch (StatusRuntimeException e) {
        assertNotEquals(Status.Code.DEADLINE_EXCEEDED, e.getStatus().getCode(), "attack delivery");
      }
    }
  }

  Progress progress() {
    return new Progress(open.get(), completed.get(), failed.get(), receivedBytes.get());
  }

  private record CallSpec(
      MethodDescriptor<?, ?> method,
      @Nullable Message request,
      long readBytes,
      long pauseMillis,
      long backoffMillis) {}

  private void start(int calls, CallSpec spec) {
    loop.submit(
            () -> {
              for (int i = 0; i < calls; i++) {
                call(channels.get(i % channels.size()), spec);
              }
            })
        .syncUninterruptibly();
  }

  private void call(ManagedChannel channel, CallSpec spec) {
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            spec.method().toBuilder(MARSHALLER, MARSHALLER).build(), CallOptions.DEFAULT);
    open.incrementAndGet();
    call.start(
        new ClientCall.Listener<>() {
          private long read;

          @Override
          public void onMessage(byte[] response) {
            read += response.length;
            if (read >= spec.readBytes()) {
              call.cancel("read enough", null);
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (channel.isShutdown()) {
              return;
            }
            open.decrementAndGet();
            if (status.isOk() || (read > 0 && read >= spec.readBytes())) {
              completed.incrementAndGet();
            } else {
              errors.add(String.valueOf(status.getDescription()));
              failed.incrementAndGet();
            }
            long delay = status.isOk() ? spec.pauseMillis() : spec.backoffMillis();
            var unused = loop.schedule(() -> call(channel, spec), delay, MILLISECONDS);
          }
        },
        new Metadata());
    if (spec.readBytes() != READ_NOTHING) {
      call.request(Integer.MAX_VALUE);
    }
    Message request = spec.request();
    if (request != null) {
      call.sendMessage(request.toByteArray());
    }
    if (spec.method().getType().clientSendsOneMessage()) {
      call.halfClose();
    }
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    loop.shutdownGracefully(50, 5000, MILLISECONDS).syncUninterruptibly();
  }
}
