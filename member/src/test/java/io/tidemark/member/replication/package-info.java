/** Tests of the cost of a replicated write on real members. */
@NullMarked
package io.tidemark.member.replication;

import org.jspecify.annotations.NullMarked;
