package io.tidemark.standby.grpc;

import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.member.client.EtcdChannel;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Marks the calls of a standby, and waits for them. Stateless. */
public final class StandbyCalls {
  /**
   * A fenced Tidemark serves only the calls with this header. It protects clients from old data,
   * and is no permission.
   */
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("tidemark-standby", Metadata.ASCII_STRING_MARSHALLER);

  private StandbyCalls() {}

  /** Returns whether a call comes from a standby of this cluster. */
  public static boolean isMarked(Metadata headers) {
    return headers.containsKey(HEADER);
  }

  static Channel mark(Channel channel) {
    return EtcdChannel.withHeader(channel, HEADER.name(), "true");
  }

  /** Blocks for a result. An interrupt cancels the wait, and stays set. */
  public static <T> T await(Future<T> future) {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : Status.fromThrowable(e).asRuntimeException();
    } catch (InterruptedException e) {
      throw cancelled(e);
    }
  }

  static StatusRuntimeException cancelled(InterruptedException interrupt) {
    Thread.currentThread().interrupt();
    return Status.CANCELLED.withCause(interrupt).asRuntimeException();
  }
}
