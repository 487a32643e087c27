package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.statemachine.feature.SupportedLevels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FeatureLevelFileTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "2 0.", "two\n"})
  void aDamagedFileOnlyNeedsToBeDeleted(String content, @TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("feature-level"), content);
    assertEquals(
        file + " contains no feature level; delete it, and the member recreates it from the store",
        assertThrows(IOException.class, () -> FeatureLevelFile.open(directory)).getMessage());

    Files.delete(file);
    FeatureLevelFile.open(directory).update(SupportedLevels.IMPLEMENTED.withTestLevel().max());
    assertEquals("2 99.0\n", Files.readString(file));
  }
}
