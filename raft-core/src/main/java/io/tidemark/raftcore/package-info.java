/**
 * One member of a Raft cluster: the {@code RaftMember} facade and the wiring of the components in
 * the subpackages. This is the only module that may import {@code org.apache.ratis}, whose state
 * machine updater thread is the apply thread.
 */
@NullMarked
package io.tidemark.raftcore;

import org.jspecify.annotations.NullMarked;
