package io.tidemark.server.testing;

import java.util.function.BooleanSupplier;

/** Waits for states that no event announces. */
public final class Conditions {
  private Conditions() {}

  /** Waits until a condition holds, or the timeout of the test interrupts it. */
  public static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Thread.yield();
    }
  }
}
