/** Reports the Raft, store and watch status of this member and of its peers. */
@NullMarked
package io.tidemark.member.status;

import org.jspecify.annotations.NullMarked;
