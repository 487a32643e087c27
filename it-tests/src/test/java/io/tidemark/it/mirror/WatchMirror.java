package io.tidemark.it.mirror;

/** A client that mirrors files by watching one member from revision 1. */
interface WatchMirror extends AutoCloseable {
  /** Stops watching. */
  @Override
  void close();

  /** Returns the files mirrored so far. */
  MirroredFiles files();
}
