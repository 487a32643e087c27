/**
 * Differential tests, which give Tidemark and a real etcd the same requests or settings and compare
 * the results.
 *
 * <p>The package contains the request generators, the response normalization, and the known
 * differences that docs/reference/compatibility.md lists. Its classes are confined to the test
 * thread.
 */
@NullMarked
package io.tidemark.it.differential;

import org.jspecify.annotations.NullMarked;
