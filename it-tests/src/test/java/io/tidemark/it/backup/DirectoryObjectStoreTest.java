package io.tidemark.it.backup;

import io.tidemark.backup.storage.ObjectStore;
import java.nio.file.Path;

final class DirectoryObjectStoreTest extends ObjectStoreContract {
  @Override
  ObjectStore open(Path directory) {
    return ObjectStore.open(directory.resolve("archive").toString());
  }
}
