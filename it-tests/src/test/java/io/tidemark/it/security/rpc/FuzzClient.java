package io.tidemark.it.security.rpc;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.support.ByteArrayMarshaller;
import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends fuzzed requests asynchronously over gRPC or HTTP, with at most 128 in flight; the send
 * methods block at that limit. Every request yields a {@link FuzzResult}, even if it times out
 * after 60 s. The listener runs on gRPC and HTTP client threads.
 */
final class FuzzClient implements AutoCloseable {
  private static final int MAX_IN_FLIGHT = 128;

  /** The deadline for calls that may block indefinitely, such as Watch and Lock. */
  private static final int BLOCKING_CALL_DEADLINE_MILLIS = 50;

  private final Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
  private final URI endpoint;
  private final ManagedChannel channel;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Consumer<FuzzResult> listener;

  FuzzClient(URI endpoint, Consumer<FuzzResult> listener) {
    this.endpoint = endpoint;
    this.channel =
        NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
            .usePlaintext()
            .disableRetry()
            .build();
    this.listener = listener;
  }

  ManagedChannel channel() {
    return channel;
  }

  /** Blocks until all requests in flight have completed. */
  void awaitAll() throws InterruptedException {
    if (!permits.tryAcquire(MAX_IN_FLIGHT, 120, TimeUnit.SECONDS)) {
      throw new AssertionError(
          "calls still in flight: " + (MAX_IN_FLIGHT - permits.availablePermits()));
    }
    permits.release(MAX_IN_FLIGHT);
  }

  private void complete(FuzzSeed seed, Status status) {
    permits.release();
    listener.accept(new FuzzResult(seed, status));
  }

  void sendGrpc(FuzzSeed seed, byte[] message, String token) throws InterruptedException {
    permits.acquire();
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            seed.method().toBuilder(ByteArrayMarshaller.MARSHALLER, ByteArrayMarshaller.MARSHALLER)
                .build(),
            CallOptions.DEFAULT
                .withExecutor(MoreExecutors.directExecutor())
                .withDeadlineAfter(
                    seed.mayBlock() ? BLOCKING_CALL_DEADLINE_MILLIS : 60_000,
                    TimeUnit.MILLISECONDS));
    Metadata headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(TestUsers.TOKEN, token);
    }
    call.start(new ResponseListener(seed, call), headers);
    call.sendMessage(message);
    call.halfClose();
    // Last, because onMessage may cancel the call, and halfClose fails on a cancelled call.
    call.request(Integer.MAX_VALUE);
  }

  private final class ResponseListener extends ClientCall.Listener<byte[]> {
    private final FuzzSeed seed;
    private final ClientCall<?, ?> call;
    private @Nullable Status firstResponseStatus;

    ResponseListener(FuzzSeed seed, ClientCall<?, ?> call) {
      this.seed = seed;
      this.call = call;
    }

    @Override
    public void onMessage(byte[] message) {
      if (seed.mayBlock() && firstResponseStatus == null) {
        firstResponseStatus = isWatchRejection(message) ? Status.PERMISSION_DENIED : Status.OK;
        call.cancel("first response received", null);
      }
    }

    private boolean isWatchRejection(byte[] message) {
      try {
        return seed.name().equals("etcdserverpb.Watch/Watch")
            && WatchResponse.parseFrom(message).getCanceled();
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      complete(seed, firstResponseStatus == null ? status : firstResponseStatus);
    }
  }

  void sendHttp(FuzzSeed seed, String path, byte[] body, String token) throws InterruptedException {
    permits.acquire();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(endpoint.resolve(path))
            .timeout(Duration.ofSeconds(60))
            .header("Grpc-Timeout", seed.mayBlock() ? BLOCKING_CALL_DEADLINE_MILLIS + "m" : "60S")
            .POST(HttpRequest.BodyPublishers.ofByteArray(body));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    var unused =
        http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
            .handle((response, failure) -> {
              complete(
                  seed,
                  response == null ? Status.UNAVAILABLE.withCause(failure) : status(response));
              return response;
            });
  }

  /**
   * Converts an HTTP response to a gRPC status. For a streaming response, only the first line is
   * used.
   */
  private static Status status(HttpResponse<String> response) {
    String body = response.body();
    int end = body.indexOf('\n');
    String first = end < 0 ? body : body.substring(0, end);
    if (first.isEmpty() && response.statusCode() == 200) {
      // A stream that contained no request has no response.
      return Status.CANCELLED;
    }
    JsonObject json = parseObject(first);
    if (json == null) {
      return Status.ABORTED.withDescription("HTTP " + response.statusCode() + " " + first);
    }
    JsonElement streamError = json.get("error");
    if (streamError != null && streamError.isJsonObject()) {
      return status(streamError.getAsJsonObject(), response);
    }
    if (response.statusCode() != 200) {
      return status(json, response);
    }
    return first.contains("\"canceled\":true") ? Status.PERMISSION_DENIED : Status.OK;
  }

  private static @Nullable JsonObject parseObject(String json) {
    try {
      JsonReader reader = new JsonReader(new StringReader(json));
      reader.setNestingLimit(1_000); // each nested transaction takes three levels
      JsonObject object = JsonParser.parseReader(reader).getAsJsonObject();
      return reader.peek() == JsonToken.END_DOCUMENT ? object : null;
    } catch (JsonParseException | IllegalStateException | IOException e) {
      return null;
    }
  }

  private static Status status(JsonObject error, HttpResponse<String> response) {
    Status status =
        Status.fromCodeValue(error.get("code").getAsInt())
            .withDescription(error.get("message").getAsString());
    boolean isServerError = response.statusCode() >= 500;
    boolean isAcceptable =
        switch (status.getCode()) {
          case UNKNOWN, DEADLINE_EXCEEDED -> true; // FuzzResult.isAcceptable decides on these
          default -> !isServerError;
        };
    return isAcceptable
        ? status
        : Status.ABORTED.withDescription("HTTP " + response.statusCode() + " " + status);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
