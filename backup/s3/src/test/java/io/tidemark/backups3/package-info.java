/** Tests that need no S3 server. The others are in the module it-tests. */
@NullMarked
package io.tidemark.backups3;

import org.jspecify.annotations.NullMarked;
