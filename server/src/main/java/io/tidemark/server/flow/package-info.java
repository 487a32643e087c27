/**
 * Bounds the memory that clients hold. Everything is charged to one {@link
 * io.tidemark.server.flow.MemoryPool}, and large requests take turns in an {@link
 * io.tidemark.server.flow.AdmissionQueue}, so that a burst waits in its client.
 */
@NullMarked
package io.tidemark.server.flow;

import org.jspecify.annotations.NullMarked;
