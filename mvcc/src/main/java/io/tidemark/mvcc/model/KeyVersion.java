package io.tidemark.mvcc.model;

import io.tidemark.api.mvccpb.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * The state of a key as of a revision that changed it.
 *
 * @param kv the new key-value, or null if the revision deleted the key
 */
public record KeyVersion(long revision, @Nullable KeyValue kv) {}
