package io.tidemark.backup.archive;

/** Observes a restore or a verification, on the thread that runs it. */
@FunctionalInterface
public interface ArchiveListener {
  /** Reports that more stored bytes have been downloaded, and how many are left. */
  default void onProgress(long bytes, long remainingBytes) {}

  /** Reports a missing or damaged object. The operation continues without it, if it can. */
  void onProblem(String description);
}
