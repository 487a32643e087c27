/**
 * Renders a recording and its violations as JSON.
 *
 * <p>The renderers are pure functions. Used by {@code scripts/chaos}.
 */
@NullMarked
package io.tidemark.tools.chaos.report;

import org.jspecify.annotations.NullMarked;
