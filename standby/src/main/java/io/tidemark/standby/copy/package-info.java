/** Copies the revisions, leases, users and quotas of a source, and compares both stores. */
@NullMarked
package io.tidemark.standby.copy;

import org.jspecify.annotations.NullMarked;
