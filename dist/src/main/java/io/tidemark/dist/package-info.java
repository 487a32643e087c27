/** The training run that records the installation's AOT cache. Nothing depends on it. */
@NullMarked
package io.tidemark.dist;

import org.jspecify.annotations.NullMarked;
