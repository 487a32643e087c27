/**
 * The multi-version key-value store on RocksDB: {@link io.tidemark.mvcc.MvccStore}, its write
 * transactions and its read views.
 *
 * <p>This is the only module that may import {@code org.rocksdb}. It must not depend on Raft, gRPC,
 * the lessor or watchers. {@code statemachine} writes through it and {@code watch} reads history
 * from it. Only the apply thread writes; read views are immutable and may be used from any thread
 * until they are closed.
 */
@NullMarked
package io.tidemark.mvcc;

import org.jspecify.annotations.NullMarked;
