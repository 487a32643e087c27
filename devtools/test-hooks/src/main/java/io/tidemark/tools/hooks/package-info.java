/**
 * What tests need inside a member process, and a production member must not have. The member finds
 * these classes through {@link java.util.ServiceLoader} if a test adds their jar to its class path.
 */
@NullMarked
package io.tidemark.tools.hooks;

import org.jspecify.annotations.NullMarked;
