/** Tests of elections, votes and terms against real members. */
@NullMarked
package io.tidemark.raftcore.election;

import org.jspecify.annotations.NullMarked;
