package io.tidemark.server.flow;

import java.util.regex.Pattern;

/**
 * How the transport treats the calls of a path, whether they use gRPC or the JSON gateway.
 *
 * @param heapBytes the measured heap of an open gRPC call, without its headers and requests
 * @param longLived whether a call lasts as long as its client wants, or waits for another client
 */
public record CallKind(int heapBytes, boolean longLived) {
  /** The heap of an HTTP request, with the gateway's call. */
  public static final int HTTP_HEAP_BYTES = 8 * 1024;

  // A short call is charged in steps, because jetcd sends the headers of a whole burst before its
  // requests, and those before the WINDOW_UPDATE that lets the responses go.

  /** What a short call adds when its request begins, which covers a small one and its response. */
  public static final int REQUEST_BYTES = 512;

  /** The work that a call queues, from the end of its request until it has a status. */
  public static final int WORK_BYTES = 1536;

  public static final CallKind SHORT = new CallKind(2048, false);

  public static final CallKind WATCH = new CallKind(2560, true);
  static final CallKind KEEP_ALIVE = new CallKind(2048, true);

  /** Includes the watch stream on which a lock or an election waits. */
  static final CallKind BLOCKING = new CallKind(6 * 1024, true);

  private static final Pattern GATEWAY_VERSION = Pattern.compile("^/v3(alpha|beta)/");

  /** The header fields and query parameters whose objects the flat charges cover. */
  private static final int USUAL_FIELDS = 16;

  private static final int FIELD_OVERHEAD_BYTES = 256;

  /** Returns the heap that a number of header fields take, besides their names and values. */
  public static int fieldOverheadBytes(int fields) {
    return Math.max(0, fields - USUAL_FIELDS) * FIELD_OVERHEAD_BYTES;
  }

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
      default -> SHORT;
    };
  }
}
