package io.tidemark.backups3;

import io.tidemark.backup.storage.ObjectStore;
import java.net.URI;

/** Opens {@code s3://BUCKET/PREFIX[?endpoint=URL&region=REGION]}. */
public final class S3StoreProvider implements ObjectStore.Provider {
  /** Called by {@link java.util.ServiceLoader}. */
  public S3StoreProvider() {}

  @Override
  public String scheme() {
    return "s3";
  }

  @Override
  public ObjectStore open(URI url) {
    return new S3ObjectStore(S3Location.parse(url));
  }
}
