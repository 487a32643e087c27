/** Tests that run complete members in this JVM and connect to them over real sockets. */
@NullMarked
package io.tidemark.server;

import org.jspecify.annotations.NullMarked;
