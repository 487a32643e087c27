package io.tidemark.server;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.CallInterceptors;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.service.KvService;
import io.tidemark.server.transport.TransportConfig;
import io.tidemark.server.transport.TransportServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the JVM load and compile the request path before a restarted member serves clients. Clients
 * send a member its full share of requests as soon as it accepts them, and the first would
 * otherwise wait for up to seconds. A new member does without, because no client waits for it yet.
 *
 * <p>The member sends reads to itself, through a temporary port on the loopback interface. That
 * port has no TLS, so it serves only calls with a secret that never leaves this process. With
 * authentication enabled, the reads are denied, and still warm up the transport.
 *
 * <p>Confined to one thread.
 */
final class WarmUp {
  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  private static final Duration MAX_DURATION = Duration.ofSeconds(4);

  /** Enough for HotSpot to compile the methods that each request calls once. */
  private static final int MAX_REQUESTS = 500;

  /** A cluster that has committed fewer entries during the restart has no load to protect. */
  private static final long MIN_MISSED_ENTRIES = 100;

  static final Metadata.Key<String> SECRET =
      Metadata.Key.of("tidemark-warm-up", Metadata.ASCII_STRING_MARSHALLER);

  private final StatusReporter status;
  private final TransportConfig transportConfig;
  private final KvService kvService;
  private boolean started;

  WarmUp(StatusReporter status, TransportConfig transportConfig, KvService kvService) {
    this.status = status;
    this.transportConfig = transportConfig;
    this.kvService = kvService;
  }

  /**
   * Runs once, if other members serve a load, and then blocks for a few seconds at most.
   *
   * @param caughtUp whether a linearizable read would no longer wait for the member to catch up
   */
  void runIfDue(BooleanSupplier caughtUp) {
    if (started
        || status.missedEntries() < MIN_MISSED_ENTRIES
        || !status.isAnotherMemberServing()) {
      return;
    }
    started = true;
    long startNanos = System.nanoTime();
    String secret = UUID.randomUUID().toString();
    try (TransportServer server =
        TransportServer.listen(transportConfig.forPrivateUrl(URI.create("http://127.0.0.1:0")))) {
      server.serve(newRegistry(secret), new HttpRouter());
      long endNanos = startNanos + MAX_DURATION.toNanos();
      int requests = sendReads(server.ports().get(0), secret, endNanos, caughtUp);
      LOG.atInfo()
          .addKeyValue("requests", requests)
          .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
          .log("warmed up while other members served the clients");
    } catch (IOException e) {
      LOG.atInfo().addKeyValue("error", e.getMessage()).log("serving without a warm-up");
    }
  }

  static CallFilter requireSecret(String secret) {
    byte[] expected = secret.getBytes(StandardCharsets.US_ASCII);
    return (method, headers, request) -> {
      byte[] sent = String.valueOf(headers.get(SECRET)).getBytes(StandardCharsets.US_ASCII);
      return MessageDigest.isEqual(expected, sent) ? null : EtcdError.PERMISSION_DENIED;
    };
  }

  private MethodRegistry newRegistry(String secret) {
    MethodRegistry registry =
        new MethodRegistry(
            transportConfig.maxMessageBytes(),
            transportConfig.maxMessageBytes(),
            new ClientRegistry(),
            CallInterceptors.unobserved(
                ReadinessGate.alreadyOpen(), requireSecret(secret), CallClassifier.BY_CONNECTION));
    kvService.register(registry);
    return registry;
  }

  private int sendReads(int port, String secret, long endNanos, BooleanSupplier caughtUp)
      throws IOException {
    Metadata headers = new Metadata();
    headers.put(SECRET, secret);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddress.getByName("127.0.0.1"), port))
            .usePlaintext()
            .directExecutor()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    KVGrpc.KVBlockingStub kv =
        KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    RangeRequest.Builder read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health"));
    int sent = 0;
    for (;
        sent < MAX_REQUESTS
            && System.nanoTime() - endNanos < 0
            && status.isAnotherMemberServing()
            && !Thread.currentThread().isInterrupted();
        sent++) {
      try {
        // Most reads are local, so that a busy cluster does not prolong the warm-up.
        boolean local = sent % 16 != 0 || !caughtUp.getAsBoolean();
        var unused = kv.range(read.setSerializable(local).build());
      } catch (StatusRuntimeException e) {
        LOG.trace("a read of the warm-up failed", e);
      }
    }
    channel.shutdownNow();
    return sent;
  }
}
