/**
 * The object store for {@code s3://} URLs. It is a module of its own so that embedded members do
 * not need the AWS SDK.
 */
@NullMarked
package io.tidemark.backups3;

import org.jspecify.annotations.NullMarked;
