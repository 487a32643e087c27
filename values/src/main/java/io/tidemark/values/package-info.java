/**
 * Shows values and their differences to people: text by line, and JSON and Kubernetes objects by
 * field. The console and {@code tidemarkctl} share it, and {@link io.tidemark.values.Values} is its
 * entry point. Any client can write a value, so time and memory are bounded for all bytes.
 */
@NullMarked
package io.tidemark.values;

import org.jspecify.annotations.NullMarked;
