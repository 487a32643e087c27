/**
 * Shows, through Ratis's public API, the defects for which Tidemark replaces parts of Ratis. Each
 * test asserts that its defect is present, so it fails when a release of Ratis fixes it. {@code
 * raft-core/ratis/bug-reports.md} describes the defects.
 *
 * <p>No workaround runs here. Ratis does find Tidemark's metric registries on the class path.
 */
@NullMarked
package io.tidemark.raftcore.stock;

import org.jspecify.annotations.NullMarked;
