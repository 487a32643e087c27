package io.tidemark.backup.bbolt;

import com.google.protobuf.ByteString;
import java.io.IOException;

/** The value of an entry, which is encoded straight into its page. */
public interface Value {
  int size();

  /** Writes {@link #size} bytes. A writer that only measures a file never calls this. */
  void copyTo(byte[] page, int offset) throws IOException;

  /** Returns a value that is already encoded. */
  static Value of(ByteString bytes) {
    return new Value() {
      @Override
      public int size() {
        return bytes.size();
      }

      @Override
      public void copyTo(byte[] page, int offset) {
        bytes.copyTo(page, offset);
      }
    };
  }
}
