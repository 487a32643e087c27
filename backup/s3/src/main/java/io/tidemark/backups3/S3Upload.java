package io.tidemark.backups3;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Uploads one object of unknown size: with one request up to 5 MiB, otherwise in parts that share
 * one buffer. Used by one thread.
 *
 * <p>All parts but the last have one size, as Cloudflare R2 demands, so the upload buffers the
 * start of an object before it chooses that size. An object that fills the buffer gets parts as
 * large as the buffer. A smaller one gets the smallest parts, which are the cheapest to retry.
 *
 * <p>A bucket with Object Lock demands a checksum of every object and part. {@code Content-MD5} is
 * the one that all S3-compatible servers know.
 */
final class S3Upload extends OutputStream {
  private static final int MIB = 1 << 20;
  private static final int MAX_PARTS = 10_000;
  private static final int MIN_PART_SIZE = 5 * MIB;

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
  private final UploadBuffer buffer = new UploadBuffer();
  private final int capacity = bufferCapacity(Runtime.getRuntime().maxMemory());
  private @Nullable String uploadId;

  S3Upload(S3Connection connection, S3Location location, String name) {
    this.connection = connection;
    this.bucket = location.bucket();
    this.key = location.key(name);
    this.name = name;
  }

  /** An eighth of the heap, up to 24 MiB, with which 10,000 parts hold 251 GB. */
  static int bufferCapacity(long heapBytes) {
    // Rounds up, because some collectors report a little less than -Xmx.
    long mebibytes = (heapBytes / MIB + 7) / 8;
    return Math.max(MIN_PART_SIZE, (int) Math.min(mebibytes, 24) * MIB);
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    for (int done = 0; done < length; ) {
      if (buffer.size() == capacity) {
        uploadPart(buffer.slice(0, capacity));
        buffer.clear();
        if (parts.size() == MAX_PARTS) {
          throw tooLarge();
        }
      }
      int count = Math.min(length - done, capacity - buffer.size());
      buffer.append(bytes, offset + done, count);
      done += count;
    }
  }

  private IOException tooLarge() {
    String remedy =
        capacity < bufferCapacity(Integer.MAX_VALUE)
            ? "give the member more memory, or back up to a directory"
            : "back up to a directory";
    long gigabytes = (long) capacity * MAX_PARTS / 1_000_000_000;
    return connection.failure(
        "write", name, new IOException("it exceeds " + gigabytes + " GB; " + remedy));
  }

  private void uploadPart(UploadBuffer.Slice part) throws IOException {
    if (uploadId == null) {
      uploadId =
          send(s3 -> s3.createMultipartUpload(request -> request.bucket(bucket).key(key)))
              .uploadId();
    }
    String id = uploadId;
    int number = parts.size() + 1;
    Duration timeout = bodyTimeout(part);
    String tag =
        send(s3 ->
                s3.uploadPart(
                    request ->
                        request
                            .bucket(bucket)
                            .key(key)
                            .uploadId(id)
                            .partNumber(number)
                            .contentMD5(part.md5())
                            .overrideConfiguration(config -> config.apiCallTimeout(timeout)),
                    part.body()))
            .eTag();
    parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
  }

  /** Uploads the rest and makes the object visible. */
  void complete() throws IOException {
    int size = buffer.size();
    if (parts.isEmpty() && size <= MIN_PART_SIZE) {
      UploadBuffer.Slice object = buffer.slice(0, size);
      Duration timeout = bodyTimeout(object);
      send(s3 ->
          s3.putObject(
              request ->
                  request
                      .bucket(bucket)
                      .key(key)
                      .contentMD5(object.md5())
                      .overrideConfiguration(config -> config.apiCallTimeout(timeout)),
              object.body()));
      return;
    }
    int partSize = parts.isEmpty() ? MIN_PART_SIZE : capacity;
    for (int offset = 0; offset < size; offset += partSize) {
      uploadPart(buffer.slice(offset, Math.min(partSize, size - offset)));
    }
    String id = uploadId;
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

  private static Duration bodyTimeout(UploadBuffer.Slice body) {
    return S3Connection.CALL_TIMEOUT.plusSeconds(body.length() / MIB);
  }
}
