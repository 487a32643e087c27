/** The audit log: one JSON line for each change, login and denied request of a client. */
@NullMarked
package io.tidemark.server.audit;

import org.jspecify.annotations.NullMarked;
