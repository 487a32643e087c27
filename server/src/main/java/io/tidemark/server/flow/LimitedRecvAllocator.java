package io.tidemark.server.flow;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.function.IntSupplier;

/** Reads a socket once in each turn, and no more of it than a limit that may change. */
@SuppressWarnings("deprecation") // Netty's interface still returns the deprecated Handle.
final class LimitedRecvAllocator extends AdaptiveRecvByteBufAllocator {
  private final IntSupplier maxBytes;

  LimitedRecvAllocator(IntSupplier maxBytes) {
    this.maxBytes = maxBytes;
    // One read can hold thousands of calls, so the connections of an event loop take turns.
    maxMessagesPerRead(1);
  }

  @Override
  public Handle newHandle() {
    return new LimitedHandle(super.newHandle());
  }

  private final class LimitedHandle extends DelegatingHandle implements ExtendedHandle {
    LimitedHandle(Handle adaptive) {
      super(adaptive);
    }

    @Override
    public ByteBuf allocate(ByteBufAllocator allocator) {
      return allocator.ioBuffer(Math.min(guess(), maxBytes.getAsInt()));
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
      return ((ExtendedHandle) delegate()).continueReading(maybeMoreData);
    }
  }
}
