package io.tidemark.server.transport.limits;

import java.util.regex.Pattern;

/**
 * How the transport treats the calls of a path, whether they use gRPC or the JSON gateway.
 *
 * @param heapBytes the measured heap of an open gRPC call, without its headers and requests
 * @param longLived whether a call lasts as long as its client wants, or waits for another client
 * @param essential whether it is a health probe, a login or a lease keep-alive. A member that fails
 *     these is restarted, locks its operators out, or lets the leases of live clients expire.
 */
public record CallKind(int heapBytes, boolean longLived, boolean essential) {
  /** The heap of an HTTP request, with the gateway's call. */
  public static final int HTTP_HEAP_BYTES = 8 * 1024;

  /** Includes the work that the call queues, and a small request or response. */
  public static final CallKind SHORT = new CallKind(4096, false, false);

  static final CallKind ESSENTIAL = new CallKind(SHORT.heapBytes, false, true);
  public static final CallKind WATCH = new CallKind(2560, true, false);
  static final CallKind KEEP_ALIVE = new CallKind(2048, true, true);

  /** Includes the watch stream on which a lock or an election waits. */
  static final CallKind BLOCKING = new CallKind(6 * 1024, true, false);

  private static final Pattern GATEWAY_VERSION = Pattern.compile("^/v3(alpha|beta)/");
  private static final Pattern PROBE = Pattern.compile("/(livez|readyz|health)(/.*)?");

  /** Returns the kind for the target of a request, which may have a query. */
  public static CallKind of(String target) {
    if (target.startsWith("/etcdserverpb.KV/")) {
      return target.endsWith("/RangeStream") ? BLOCKING : SHORT;
    }
    String path = GATEWAY_VERSION.matcher(target.split("\\?", 2)[0]).replaceFirst("/v3/");
    return switch (path) {
      case "/etcdserverpb.Watch/Watch", "/v3/watch" -> WATCH;
      case "/etcdserverpb.Lease/LeaseKeepAlive", "/v3/lease/keepalive" -> KEEP_ALIVE;
      case "/v3lockpb.Lock/Lock",
          "/v3/lock/lock",
          "/v3electionpb.Election/Campaign",
          "/v3/election/campaign",
          "/v3electionpb.Election/Observe",
          "/v3/election/observe",
          "/etcdserverpb.Maintenance/Snapshot",
          "/v3/maintenance/snapshot",
          "/grpc.health.v1.Health/Watch" ->
          BLOCKING;
      case "/etcdserverpb.Auth/Authenticate",
          "/v3/auth/authenticate",
          "/grpc.health.v1.Health/Check" ->
          ESSENTIAL;
      default -> PROBE.matcher(path).matches() ? ESSENTIAL : SHORT;
    };
  }
}
