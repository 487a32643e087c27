package io.tidemark.server.rpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.netty.handler.ssl.SslHandler;
import io.tidemark.clusterconfig.tls.SubjectNames;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.ResponseWriter;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** The keys of the gRPC attributes that the transport sets on each call. */
public final class CallAttributes {
  /**
   * The event loop of the call's connection; present on every call. Messages sent from it during
   * one loop iteration are flushed together, which saves system calls.
   */
  public static final Attributes.Key<ScheduledExecutorService> EVENT_LOOP =
      Attributes.Key.create("tidemark-call-loop");

  /** The account of the call's connection in the pool; present on every call. */
  public static final Attributes.Key<ConnectionMemory> MEMORY =
      Attributes.Key.create("tidemark-memory");

  /** Creates the response writer of a call from its request metadata; present on every call. */
  public static final Attributes.Key<Function<Metadata, ResponseWriter>> RESPONSE_WRITER =
      Attributes.Key.create("tidemark-response-writer");

  /** The account of the call's connection. Absent if the call has no network connection. */
  public static final Attributes.Key<ClientAccount> ACCOUNT =
      Attributes.Key.create("tidemark-account");

  /** Whether the connection has presented a trusted certificate. It does not name a user. */
  public static final Attributes.Key<Boolean> HAS_CLIENT_CERTIFICATE =
      Attributes.Key.create("tidemark-has-client-certificate");

  private CallAttributes() {}

  /**
   * Returns the attributes common to gRPC and gateway calls. They exclude the TLS session: as in
   * etcd, a client certificate does not authenticate gateway calls.
   */
  public static Attributes.Builder of(ClientConnection connection) {
    SslHandler ssl = connection.channel().pipeline().get(SslHandler.class);
    return Attributes.newBuilder()
        .set(HAS_CLIENT_CERTIFICATE, ssl != null && ssl.engine().getNeedClientAuth())
        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, connection.channel().localAddress())
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, connection.channel().remoteAddress())
        .set(EVENT_LOOP, connection.channel().eventLoop())
        .set(ACCOUNT, connection.account())
        .set(MEMORY, connection.memory());
  }

  /** Returns the account of a call's connection. Calls without a connection share one account. */
  public static ClientAccount connectionAccount(Attributes attributes) {
    ClientAccount account = attributes.get(ACCOUNT);
    return account != null ? account : Flow.shared(Priority.NORMAL).client();
  }

  public static ConnectionMemory memory(Attributes attributes) {
    return Objects.requireNonNull(attributes.get(MEMORY));
  }

  public static ResponseWriter newResponseWriter(Attributes attributes, Metadata headers) {
    return Objects.requireNonNull(attributes.get(RESPONSE_WRITER)).apply(headers);
  }

  public static ScheduledExecutorService eventLoop(Attributes attributes) {
    return Objects.requireNonNull(attributes.get(EVENT_LOOP));
  }

  /** Runs a task on an event loop, or drops it if the loop has shut down. */
  public static void execute(Executor eventLoop, Runnable task) {
    try {
      eventLoop.execute(task);
    } catch (RejectedExecutionException stopping) {
      // The event loop has closed its connections, so no client is waiting.
    }
  }

  /**
   * Like {@link #execute}, but lets the event loop serve its connections first. It uses a timer,
   * because an event loop runs newly submitted tasks before it reads again.
   */
  public static void executeInNextIteration(ScheduledExecutorService eventLoop, Runnable task) {
    execute(
        next -> {
          var unused = eventLoop.schedule(next, 0, TimeUnit.NANOSECONDS);
        },
        task);
  }

  /** Returns the common name of the connection's verified client certificate, if there is one. */
  public static Optional<String> commonName(Attributes attributes) {
    SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null) {
      return Optional.empty();
    }
    try {
      Certificate[] chain = session.getPeerCertificates();
      return chain.length > 0 && chain[0] instanceof X509Certificate leaf
          ? SubjectNames.commonName(leaf)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException noCertificate) {
      return Optional.empty();
    }
  }
}
