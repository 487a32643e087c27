/** Tests of HTTP routing that use no network. */
@NullMarked
package io.tidemark.server.http;

import org.jspecify.annotations.NullMarked;
