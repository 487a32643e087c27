package io.tidemark.it.mirror;

/** Files that a client keeps in step with a watch on one member, from revision 1 on. */
interface WatchMirror extends AutoCloseable {
  /** Stops watching. */
  @Override
  void close();

  /** What it has so far. */
  MirroredFiles files();
}
