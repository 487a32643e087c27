/**
 * The sections of {@code MemberConfig} that are plain immutable records, with no dependency on flag
 * parsing.
 */
@NullMarked
package io.tidemark.clusterconfig.model;

import org.jspecify.annotations.NullMarked;
