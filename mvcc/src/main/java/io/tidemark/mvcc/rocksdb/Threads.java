package io.tidemark.mvcc.rocksdb;

/** Waiting for a thread to end without losing an interrupt. */
public final class Threads {
  private Threads() {}

  public static void joinUninterruptibly(Thread thread) {
    boolean interrupted = false;
    while (true) {
      try {
        thread.join();
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
