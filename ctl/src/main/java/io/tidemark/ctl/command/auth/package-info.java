/** The {@code auth}, {@code user} and {@code role} commands. */
@NullMarked
package io.tidemark.ctl.command.auth;

import org.jspecify.annotations.NullMarked;
