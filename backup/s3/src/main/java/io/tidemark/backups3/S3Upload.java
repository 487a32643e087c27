package io.tidemark.backups3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Uploads one object of unknown size: with one request if it fits in a part, otherwise in parts
 * that share one buffer. Used by one thread.
 */
final class S3Upload extends OutputStream {
  private static final int MIB = 1 << 20;
  private static final int MAX_PARTS = 10_000;

  /**
   * A server may take minutes to join the parts. It sends whitespace meanwhile, so the read timeout
   * still applies.
   */
  private static final Duration COMPLETE_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(2);

  private final S3Connection connection;
  private final String bucket;
  private final String key;
  private final String name;
  private final List<CompletedPart> parts = new ArrayList<>();
  private byte[] buffer = new byte[8192];
  private int size;
  private @Nullable String uploadId;

  S3Upload(S3Connection connection, S3Location location, String name) {
    this.connection = connection;
    this.bucket = location.bucket();
    this.key = location.key(name);
    this.name = name;
  }

  /** Starts at S3's minimum of 5 MiB and grows to 41 MiB, so that 10,000 parts hold 241 GB. */
  static int partSize(int partsUploaded) {
    return (5 + partsUploaded / 1000 * 4) * MIB;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    for (int done = 0; done < length; ) {
      if (size == buffer.length) {
        makeSpace();
      }
      int count = Math.min(length - done, buffer.length - size);
      System.arraycopy(bytes, offset + done, buffer, size, count);
      size += count;
      done += count;
    }
  }

  private void makeSpace() throws IOException {
    int partSize = partSize(parts.size());
    if (size < partSize) {
      buffer = Arrays.copyOf(buffer, Math.min(4 * size, partSize));
      return;
    }
    uploadPart();
    if (parts.size() == MAX_PARTS) {
      throw connection.failure(
          "write", name, new IOException("it exceeds 241 GB; back up to a directory"));
    }
    if (partSize(parts.size()) > partSize) {
      buffer = new byte[0]; // the heap may be too small for both
      buffer = new byte[partSize(parts.size())];
    }
  }

  private void uploadPart() throws IOException {
    if (uploadId == null) {
      uploadId =
          send(s3 -> s3.createMultipartUpload(request -> request.bucket(bucket).key(key)))
              .uploadId();
    }
    String id = uploadId;
    int number = parts.size() + 1;
    RequestBody body = body();
    Duration timeout = bodyTimeout();
    String tag =
        send(s3 ->
                s3.uploadPart(
                    request ->
                        request
                            .bucket(bucket)
                            .key(key)
                            .uploadId(id)
                            .partNumber(number)
                            .overrideConfiguration(config -> config.apiCallTimeout(timeout)),
                    body))
            .eTag();
    parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
    size = 0;
  }

  /** Uploads the rest and makes the object visible. */
  void complete() throws IOException {
    String id = uploadId;
    if (id == null) {
      RequestBody body = body();
      Duration timeout = bodyTimeout();
      send(s3 ->
          s3.putObject(
              request ->
                  request
                      .bucket(bucket)
                      .key(key)
                      .overrideConfiguration(config -> config.apiCallTimeout(timeout)),
              body));
      return;
    }
    uploadPart();
    send(s3 ->
        s3.completeMultipartUpload(request ->
            request
                .bucket(bucket)
                .key(key)
                .uploadId(id)
                .multipartUpload(upload -> upload.parts(parts))
                .overrideConfiguration(config -> config.apiCallTimeout(COMPLETE_TIMEOUT))));
    uploadId = null;
  }

  private <T> T send(Function<S3Client, T> request) throws IOException {
    return connection.call("write", name, request);
  }

  /**
   * Deletes the parts of a failed upload, if the server responds promptly, even after an interrupt.
   */
  void abortIfIncomplete() {
    String id = uploadId;
    if (id == null) {
      return;
    }
    boolean interrupted = Thread.interrupted();
    try {
      connection.call(
          "abort",
          name,
          s3 ->
              s3.abortMultipartUpload(request ->
                  request
                      .bucket(bucket)
                      .key(key)
                      .uploadId(id)
                      .overrideConfiguration(config -> config.apiCallTimeout(ABORT_TIMEOUT))));
    } catch (IOException e) {
      // The caller reports the first failure. As after a crash, only a lifecycle rule deletes the
      // parts.
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Unlike the other factories of {@link RequestBody}, this does not copy the buffer. */
  private RequestBody body() {
    byte[] bytes = buffer;
    int length = size;
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(bytes, 0, length), length, "application/octet-stream");
  }

  private Duration bodyTimeout() {
    return S3Connection.CALL_TIMEOUT.plusSeconds(size / MIB);
  }
}
