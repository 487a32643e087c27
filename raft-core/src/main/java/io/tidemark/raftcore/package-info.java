/**
 * One member of a Raft cluster: {@code RaftMember} and its wiring of the components in the
 * subpackages. This is the only module that may import {@code org.apache.ratis}, whose state
 * machine updater thread is the apply thread.
 */
@NullMarked
package io.tidemark.raftcore;

import org.jspecify.annotations.NullMarked;
