/** Tests of the audit log. */
@NullMarked
package io.tidemark.server.audit;

import org.jspecify.annotations.NullMarked;
