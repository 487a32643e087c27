package io.tidemark.server.rpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.server.transport.limits.ByteSemaphore;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Where a call's connection lives. Messages that are sent from there leave with few system calls:
 * all of one turn are flushed together.
 */
public final class CallAttributes {
  /** Among the attributes of every call. */
  public static final Attributes.Key<ScheduledExecutorService> EVENT_LOOP =
      Attributes.Key.create("tidemark-call-loop");

  /**
   * Ends a call's connection, with all its calls and everything that waits to be written. A call
   * that ends by itself leaves that in network buffers until its client reads. Thread: the loop.
   */
  public static final Attributes.Key<Runnable> CLOSE_CONNECTION =
      Attributes.Key.create("tidemark-hang-up");

  /** The connection's account for responses in network buffers; absent if there is no network. */
  public static final Attributes.Key<ByteSemaphore.Account> RESPONSE_ACCOUNT =
      Attributes.Key.create("tidemark-responses");

  /**
   * Given a call's headers, a count of bytes that grows while the client takes that call's
   * responses, to be read on the loop. Absent if there is no network.
   */
  public static final Attributes.Key<Function<Metadata, LongSupplier>> SEND_PROGRESS =
      Attributes.Key.create("tidemark-send-progress");

  private CallAttributes() {}

  /** The loop of a call. */
  public static ScheduledExecutorService eventLoop(Attributes attributes) {
    ScheduledExecutorService eventLoop = attributes.get(EVENT_LOOP);
    if (eventLoop == null) {
      throw new IllegalStateException("the transport did not say where the call lives");
    }
    return eventLoop;
  }
}
