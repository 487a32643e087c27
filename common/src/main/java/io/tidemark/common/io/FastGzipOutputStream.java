package io.tidemark.common.io;

import java.io.IOException;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** Writes gzip at its fastest level, which the JDK offers only to subclasses. Not thread-safe. */
public final class FastGzipOutputStream extends GZIPOutputStream {
  public FastGzipOutputStream(OutputStream out, int bufferBytes) throws IOException {
    super(out, bufferBytes);
    def.setLevel(Deflater.BEST_SPEED);
  }
}
