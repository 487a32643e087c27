package io.tidemark.mvcc.model;

import com.google.protobuf.ByteString;

/** Is told of each put and deletion of a write transaction, on the apply thread. */
@FunctionalInterface
public interface SizeListener {
  /** The size of a value that does not exist. */
  int ABSENT = -1;

  /** Reports one change, with the sizes in bytes of the key's value before and after it. */
  void onChange(ByteString key, int oldValueBytes, int newValueBytes);
}
