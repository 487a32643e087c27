package io.tidemark.backups3;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A parsed {@code s3://} URL. Errors do not repeat the URL, because a user may have put credentials
 * in it.
 *
 * @param prefix empty, or ends with {@code /}
 */
record S3Location(String bucket, String prefix, @Nullable URI endpoint, @Nullable String region) {
  static S3Location parse(URI url) {
    String bucket = Objects.requireNonNullElse(url.getAuthority(), "");
    if (bucket.contains("@")) {
      throw invalid("credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    if (!bucket.matches("[\\w.-]+")) {
      throw invalid("it must start with the name of a bucket");
    }
    URI endpoint = null;
    String region = null;
    for (String parameter :
        url.getQuery() == null ? new String[0] : url.getQuery().split("&", -1)) {
      if (parameter.startsWith("endpoint=")) {
        endpoint = parseEndpoint(parameter.substring("endpoint=".length()));
      } else if (parameter.matches("region=[\\w-]+")) {
        region = parameter.substring("region=".length());
      } else {
        throw invalid("a parameter is unknown or malformed");
      }
    }
    String path = url.getPath().replaceAll("^/+|/+$", "");
    return new S3Location(bucket, path.isEmpty() ? "" : path + "/", endpoint, region);
  }

  private static URI parseEndpoint(String text) {
    try {
      URI endpoint = new URI(text);
      if (text.matches("https?://[^@]+") && endpoint.getHost() != null) {
        return endpoint;
      }
    } catch (URISyntaxException e) {
      // Reported below.
    }
    throw invalid("the endpoint must be http://HOST[:PORT] or https://HOST[:PORT]");
  }

  private static IllegalArgumentException invalid(String cause) {
    return new IllegalArgumentException(
        "invalid S3 URL: " + cause + "; use s3://BUCKET/PREFIX[?endpoint=URL&region=REGION]");
  }

  /** Returns the key of an object in the bucket. */
  String key(String name) {
    return prefix + name;
  }

  /** Returns the URL of an object, for messages. */
  String url(String name) {
    return "s3://" + bucket + "/" + key(name);
  }
}
