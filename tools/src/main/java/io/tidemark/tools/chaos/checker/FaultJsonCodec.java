package io.tidemark.tools.chaos.checker;

import com.google.gson.JsonObject;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.chaos.nemesis.ScheduledFault;
import java.time.Duration;

/** Converts a {@link FaultRecord} to and from JSON. */
final class FaultJsonCodec {
  private FaultJsonCodec() {}

  static JsonObject encode(FaultRecord fault) {
    JsonObject json = new JsonObject();
    json.addProperty("number", fault.scheduled().number());
    json.addProperty("kind", fault.scheduled().kind().flagName());
    json.addProperty("role", fault.scheduled().role().name());
    json.addProperty("holdMillis", fault.scheduled().duration().toMillis());
    json.addProperty("seed", fault.scheduled().seed());
    json.addProperty("members", fault.members());
    json.addProperty("began", fault.startNanos());
    json.addProperty("healed", fault.healedNanos());
    json.addProperty("ready", fault.readyNanos());
    json.addProperty("detectMillis", fault.failoverMillis());
    json.addProperty("proof", fault.evidence());
    return json;
  }

  static FaultRecord decode(JsonObject json) {
    ScheduledFault scheduledFault =
        new ScheduledFault(
            json.get("number").getAsInt(),
            FaultKind.of(json.get("kind").getAsString()),
            ScheduledFault.Role.valueOf(json.get("role").getAsString()),
            Duration.ofMillis(json.get("holdMillis").getAsLong()),
            json.get("seed").getAsLong());
    return new FaultRecord(
        scheduledFault,
        json.get("members").getAsString(),
        json.get("began").getAsLong(),
        json.get("healed").getAsLong(),
        json.get("ready").getAsLong(),
        json.get("detectMillis").getAsLong(),
        json.get("proof").getAsString());
  }
}
