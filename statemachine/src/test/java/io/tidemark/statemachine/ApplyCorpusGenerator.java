package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Writes the {@link ApplyCorpus} of the highest implemented level, unless it exists. First add the
 * new level's commands and rules to {@link ApplyCorpusCommands} and {@link ApplyCorpusLimits}. No
 * build runs this class unless it is named:
 *
 * <pre>mvn -Pquick -pl statemachine -am verify -Dtest=ApplyCorpusGenerator</pre>
 */
final class ApplyCorpusGenerator {
  @Test
  void writeTheCorpusOfANewLevel() throws IOException {
    FeatureLevel level = SupportedLevels.IMPLEMENTED.max();
    Path directory = ApplyCorpus.directory(level);
    assertFalse(Files.exists(directory), directory + " exists. " + ApplyCorpus.CHANGED);

    Map<String, Consumer<ApplyCorpusSection>> scenarios =
        new TreeMap<>(ApplyCorpusCommands.SECTIONS);
    scenarios.putAll(ApplyCorpusLimits.SECTIONS);
    Map<String, String> files = new TreeMap<>();
    scenarios.forEach(
        (name, scenario) -> files.put(name + ".txt", ApplyCorpusSection.record(scenario)));
    files.put(ApplyCorpus.HEADER, ApplyCorpus.header(level, List.copyOf(scenarios.keySet())));

    Files.createDirectories(directory);
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(directory.resolve(file.getKey()), file.getValue());
    }
  }
}
