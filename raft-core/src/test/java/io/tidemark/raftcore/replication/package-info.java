/** Tests of log replication and commit against real members. */
@NullMarked
package io.tidemark.raftcore.replication;

import org.jspecify.annotations.NullMarked;
