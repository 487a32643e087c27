package io.tidemark.mvcc.model;

import io.tidemark.api.mvccpb.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * One put or delete within a revision; the counterpart of {@code mvccpb.Event}.
 *
 * @param current the new key-value; for a delete, only the key and the revision of the delete are
 *     set
 * @param previous the key-value at the previous revision, or null if the key did not exist then,
 *     that version is compacted, or it was not requested
 */
public record Change(boolean deletion, KeyValue current, @Nullable KeyValue previous) {}
