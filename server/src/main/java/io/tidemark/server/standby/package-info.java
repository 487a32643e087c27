/** The RPCs of a standby, and the gate that its state and a fence put before all other RPCs. */
@NullMarked
package io.tidemark.server.standby;

import org.jspecify.annotations.NullMarked;
