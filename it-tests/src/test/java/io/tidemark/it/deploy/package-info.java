/**
 * Tests of the image, the Debian package and the files in {@code deploy}. Namespaces and {@code
 * chroot} stand in for a container engine, and the tests act as the kubelet.
 */
@NullMarked
package io.tidemark.it.deploy;

import org.jspecify.annotations.NullMarked;
