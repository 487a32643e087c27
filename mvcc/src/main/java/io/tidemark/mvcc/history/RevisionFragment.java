package io.tidemark.mvcc.history;

import io.tidemark.mvcc.model.RevisionBatch;

/**
 * Consecutive changes of one revision that is too large to be read at once.
 *
 * @param nextSub the sub-revision of the next matching change; 0 if this fragment is the last
 */
public record RevisionFragment(RevisionBatch batch, int nextSub) {}
