package io.tidemark.backup.bbolt;

import java.io.IOException;

/** Receives a file's bytes in order. May block. */
@FunctionalInterface
public interface PageSink {
  /**
   * Receives the next bytes, always a whole number of pages.
   *
   * @param bytes a buffer that the caller reuses after this method returns
   */
  void accept(byte[] bytes, int length) throws IOException;
}
