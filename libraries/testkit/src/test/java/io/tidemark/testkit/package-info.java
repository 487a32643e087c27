/** Tests of the testkit, using real members, real sockets and a third-party client (jetcd). */
@NullMarked
package io.tidemark.testkit;

import org.jspecify.annotations.NullMarked;
