/**
 * The Ratis properties of a member, and the RPC type through which Ratis loads Tidemark's log
 * appender.
 */
@NullMarked
package io.tidemark.raftcore.ratis.config;

import org.jspecify.annotations.NullMarked;
