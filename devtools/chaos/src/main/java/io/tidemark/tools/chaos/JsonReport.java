package io.tidemark.tools.chaos;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.checker.RunRecording;
import java.util.List;

/** Renders the result of a chaos run as JSON. */
public final class JsonReport {
  private static final Gson GSON = new GsonBuilder().setPrettyPrinting().create();

  private JsonReport() {}

  /**
   * Returns the JSON report. Its fields are {@code passed}, {@code summary} (the counts), {@code
   * faultImpact} (milliseconds per fault kind) and {@code violations}.
   *
   * @param chaosResult the summary counts, serialized by reflection
   */
  public static String of(
      RunRecording runRecording, List<Violation> violations, boolean passed, Record chaosResult) {
    JsonObject result = new JsonObject();
    result.addProperty("passed", passed);
    result.add("summary", GSON.toJsonTree(chaosResult));
    result.add("faultImpact", GSON.toJsonTree(FaultStatistics.of(runRecording)));
    JsonArray violationsJson = new JsonArray();
    for (Violation violation : violations) {
      JsonObject violationJson = new JsonObject();
      violationJson.addProperty("kind", violation.kind().name());
      violationJson.addProperty("detail", violation.detail());
      violationJson.addProperty("key", violation.key());
      violationJson.addProperty("revision", violation.revision());
      JsonArray excerpt = new JsonArray();
      ViolationExcerpt.of(runRecording, violation).forEach(excerpt::add);
      violationJson.add("excerpt", excerpt);
      violationsJson.add(violationJson);
    }
    result.add("violations", violationsJson);
    return GSON.toJson(result) + "\n";
  }
}
