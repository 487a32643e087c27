/**
 * The replicated state of a standby, and the commands that copy the revisions, leases and users of
 * its source. This package never contacts the source; the leader does, and proposes what it finds.
 */
@NullMarked
package io.tidemark.statemachine.standby;

import org.jspecify.annotations.NullMarked;
