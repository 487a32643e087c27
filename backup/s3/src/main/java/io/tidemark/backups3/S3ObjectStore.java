package io.tidemark.backups3;

import io.tidemark.backup.storage.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Object;

/** An object store below a prefix of an S3 bucket. */
final class S3ObjectStore implements ObjectStore {
  private final S3Location location;
  private final S3Connection connection;

  S3ObjectStore(S3Location location) {
    this.location = location;
    this.connection = new S3Connection(location);
  }

  @Override
  public void put(String name, Content content) throws IOException {
    S3Upload upload = new S3Upload(connection, location, name);
    try {
      content.writeTo(upload);
      upload.complete();
    } finally {
      upload.abortIfIncomplete();
    }
  }

  @Override
  public InputStream get(String name) throws IOException {
    return new Download(
        name,
        connection.call(
            "read",
            name,
            s3 ->
                s3.getObject(
                    request -> request.bucket(location.bucket()).key(location.key(name)))));
  }

  @Override
  public List<Item> list(String prefix, String startAfter, int limit) throws IOException {
    List<Item> items = new ArrayList<>();
    ListObjectsV2Request.Builder next =
        ListObjectsV2Request.builder().bucket(location.bucket()).prefix(location.key(prefix));
    if (!startAfter.isEmpty()) {
      next.startAfter(location.key(startAfter));
    }
    while (items.size() < limit) {
      // Always a full page: SeaweedFS counts emptied folders towards a smaller one, and then
      // reports the end of the listing. See https://github.com/seaweedfs/seaweedfs/issues/10279.
      ListObjectsV2Request request = next.build();
      ListObjectsV2Response page = connection.call("list", prefix, s3 -> s3.listObjectsV2(request));
      for (S3Object object : page.contents()) {
        if (!object.key().endsWith("/")) { // consoles create such keys as folders
          items.add(
              new Item(
                  object.key().substring(location.prefix().length()),
                  object.size(),
                  String.valueOf(object.eTag())));
        }
      }
      if (!Boolean.TRUE.equals(page.isTruncated())) {
        break;
      }
      next.continuationToken(page.nextContinuationToken());
    }
    return items.stream().limit(limit).toList();
  }

  @Override
  public void delete(String name) throws IOException {
    connection.call(
        "delete",
        name,
        s3 ->
            s3.deleteObject(request -> request.bucket(location.bucket()).key(location.key(name))));
  }

  @Override
  public void close() {
    connection.close();
  }

  /**
   * A response body whose errors name the object. A read notices an interrupt when it returns or
   * times out.
   */
  private final class Download extends InputStream {
    private final String name;
    private final ResponseInputStream<?> body;
    private boolean atEnd;

    Download(String name, ResponseInputStream<?> body) {
      this.name = name;
      this.body = body;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      try {
        int count = body.read(bytes, offset, length);
        atEnd = count < 0;
        return count;
      } catch (IOException | SdkException e) {
        throw connection.failure("read", name, e);
      }
    }

    @Override
    public void close() throws IOException {
      if (atEnd) {
        body.close();
      } else {
        body.abort(); // closing would download the rest, to reuse the connection
      }
    }
  }
}
