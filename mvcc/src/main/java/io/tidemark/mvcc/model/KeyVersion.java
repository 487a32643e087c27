package io.tidemark.mvcc.model;

import io.tidemark.api.mvccpb.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * What a key became at a revision.
 *
 * @param kv the key as it is from there on; null if it was deleted
 */
public record KeyVersion(long revision, @Nullable KeyValue kv) {}
