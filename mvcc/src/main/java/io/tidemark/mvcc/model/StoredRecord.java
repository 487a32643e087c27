package io.tidemark.mvcc.model;

import io.tidemark.api.mvccpb.KeyValue;

/**
 * One put or tombstone in the store's history.
 *
 * @param main the main revision
 * @param sub the sub-revision, starting at 0
 * @param tombstone whether the key was deleted; only the key of {@code kv} is meaningful then
 * @param kv the key-value after the change
 */
public record StoredRecord(long main, int sub, boolean tombstone, KeyValue kv) {}
