/** The immutable configuration that a member starts with, and its mapping from the flags. */
@NullMarked
package io.tidemark.member.config;

import org.jspecify.annotations.NullMarked;
