/** Tests of log replication and commit against real members. */
@NullMarked
package io.tidemark.member.replication;

import org.jspecify.annotations.NullMarked;
