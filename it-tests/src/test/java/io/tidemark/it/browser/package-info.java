/**
 * Drives a headless Chromium through the Chrome DevTools Protocol, using the JDK's HTTP and
 * WebSocket clients.
 *
 * <p>This package does not depend on the cluster harness. Calls block, and each page is confined to
 * one thread.
 */
@NullMarked
package io.tidemark.it.browser;

import org.jspecify.annotations.NullMarked;
