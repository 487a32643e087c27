package io.tidemark.server.http.monitoring;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.sun.management.UnixOperatingSystemMXBean;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Serves {@code /debug/vars}: those of etcd's Go expvar variables that have an equivalent in
 * Tidemark. Thread-safe.
 *
 * <p>{@code cmdline} lists the member's effective settings rather than the process's arguments,
 * which may contain passwords for the JVM or for an embedding application. With authentication
 * enabled, it has only the name of the program.
 *
 * @param settings the effective settings by flag name
 */
public record DebugVarsHandler(Map<String, Object> settings, StatusReporter reporter)
    implements HttpHandler {

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    JsonObject vars = new JsonObject();
    vars.add("cmdline", cmdline());
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os) {
      vars.addProperty("file_descriptor_limit", os.getMaxFileDescriptorCount());
    }
    vars.add("memstats", memstats());
    vars.add("raft.status", raftStatus());
    return CompletableFuture.completedFuture(
        ServerHttpResponse.of(
            200, "application/json; charset=utf-8", ByteString.copyFromUtf8(vars + "\n")));
  }

  private JsonArray cmdline() {
    JsonArray arguments = new JsonArray();
    arguments.add("tidemark");
    if (reporter.mayRequireAuthentication()) {
      return arguments;
    }
    settings.forEach((flag, value) ->
        arguments.add(
            "--"
                + flag
                + "="
                + (value instanceof List<?> items
                    ? items.stream().map(String::valueOf).collect(Collectors.joining(","))
                    : value)));
    return arguments;
  }

  private static JsonObject memstats() {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    MemoryUsage heap = memory.getHeapMemoryUsage();
    JsonObject stats = new JsonObject();
    stats.addProperty("Alloc", heap.getUsed());
    stats.addProperty("Sys", heap.getCommitted() + memory.getNonHeapMemoryUsage().getCommitted());
    stats.addProperty("HeapAlloc", heap.getUsed());
    stats.addProperty("HeapSys", heap.getCommitted());
    stats.addProperty("HeapInuse", heap.getUsed());
    stats.addProperty("HeapIdle", heap.getCommitted() - heap.getUsed());
    stats.addProperty(
        "NumGC",
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .mapToLong(gc -> Math.max(0, gc.getCollectionCount()))
            .sum());
    return stats;
  }

  private JsonObject raftStatus() {
    RaftStatus status = reporter.status();
    JsonObject progress = new JsonObject();
    reporter
        .matchIndexes()
        .forEach((id, match) -> {
          JsonObject follower = new JsonObject();
          follower.addProperty("match", match);
          progress.add(id, follower);
        });
    JsonObject json = new JsonObject();
    json.addProperty("id", Long.toHexString(status.memberId()));
    json.addProperty("term", status.term());
    json.addProperty("commit", status.commitIndex());
    json.addProperty("lead", Long.toHexString(status.leaderId()));
    json.addProperty(
        "raftState",
        status.leaderId() == status.memberId()
            ? "StateLeader"
            : reporter.isCampaigning() ? "StateCandidate" : "StateFollower");
    json.addProperty("applied", status.appliedIndex());
    json.add("progress", progress);
    return json;
  }
}
