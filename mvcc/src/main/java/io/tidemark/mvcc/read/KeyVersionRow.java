package io.tidemark.mvcc.read;

import io.tidemark.mvcc.schema.VersionedValue;

/** A key and one of its versions, whose value may not be loaded. */
@SuppressWarnings("ArrayRecordComponent") // never compared
record KeyVersionRow(byte[] key, VersionedValue version) {
  private static final int OVERHEAD_BYTES = 128;

  long heapBytes() {
    return OVERHEAD_BYTES + key.length + version.value().size();
  }
}
