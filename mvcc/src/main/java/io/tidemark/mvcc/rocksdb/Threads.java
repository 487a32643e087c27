package io.tidemark.mvcc.rocksdb;

/** Joins threads uninterruptibly while preserving the caller's interrupt status. */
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
