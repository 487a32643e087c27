/** Writes files durably, compresses streams and closes resources. */
@NullMarked
package io.tidemark.common.io;

import org.jspecify.annotations.NullMarked;
