package io.tidemark.backup.bbolt;

import java.io.IOException;

/** Receives a file's bytes in order. May block. */
@FunctionalInterface
public interface PageSink {
  /** Receives the next bytes, always a whole number of pages. The sink may keep the array. */
  void accept(byte[] pages) throws IOException;
}
