/** The basic components of a member, on which its other components are built. */
@NullMarked
package io.tidemark.member.context;

import org.jspecify.annotations.NullMarked;
