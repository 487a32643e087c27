/** A member's connections to the client port of another cluster, which may be etcd or Tidemark. */
@NullMarked
package io.tidemark.member.client;

import org.jspecify.annotations.NullMarked;
