/**
 * The commands for endpoint status, health and KV hashes, watchers, alarms, defragmentation and
 * downgrades.
 */
@NullMarked
package io.tidemark.ctl.command.maintenance;

import org.jspecify.annotations.NullMarked;
