/** The replicated policy table, which gives priorities to users, certificates and key prefixes. */
@NullMarked
package io.tidemark.statemachine.policy;

import org.jspecify.annotations.NullMarked;
