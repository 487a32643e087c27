/** The metrics of proposals, of applied commands and of compaction. */
@NullMarked
package io.tidemark.member.metrics;

import org.jspecify.annotations.NullMarked;
