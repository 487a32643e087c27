/** Tests of elections, votes and terms against real members. */
@NullMarked
package io.tidemark.member.election;

import org.jspecify.annotations.NullMarked;
