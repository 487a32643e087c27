/** End-to-end tests of the web console, with Chromium against member processes. */
@NullMarked
package io.tidemark.it.console;

import org.jspecify.annotations.NullMarked;
