package io.tidemark.server.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Starts the distributed traces of unary calls. Thread-safe; no method blocks. */
public interface CallTracer {
  /** A tracer that samples no call. */
  CallTracer DISABLED = (method, headers) -> null;

  /**
   * Starts a trace, or continues the caller's.
   *
   * @return null if the call is not sampled
   */
  @Nullable Trace start(MethodDescriptor<?, ?> method, Metadata headers);

  /** The trace of one call. Times are readings of {@link System#nanoTime}. */
  interface Trace {
    /** Records a completed stage. */
    void addStage(CallStage stage, long startNanos, long endNanos);

    void end(Status status, long endNanos);
  }
}
