package io.tidemark.backups3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.URI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class S3LocationTest {
  @Test
  void parsesBucketPrefixAndParameters() {
    assertEquals(new S3Location("b", "", null, null), parse("s3://b"));
    assertEquals(new S3Location("b_1.x", "", null, null), parse("s3://b_1.x/"));
    assertEquals(
        new S3Location("b", "a/c/", null, "eu-west-1"), parse("s3://b/a/c/?region=eu-west-1"));
    assertEquals(
        new S3Location("b", "a/", URI.create("http://host:9000"), "r"),
        parse("s3://b/a?endpoint=http://host:9000&region=r"));
    assertEquals(
        new S3Location("b", "a/", URI.create("https://host"), null),
        parse("s3://b/a?endpoint=https%3A%2F%2Fhost"));
  }

  @ParameterizedTest
  @CsvSource({
    "s3:///prefix, it must start with the name of a bucket",
    "s3://host:9000/bucket, it must start with the name of a bucket",
    "s3://id:secret@b/p, credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
    "s3://b/p?secret=x, a parameter is unknown or malformed",
    "s3://b/p?region=, a parameter is unknown or malformed",
    "s3://b/p?endpoint=host:9000, the endpoint must be http://HOST[:PORT] or https://HOST[:PORT]",
    "s3://b/p?endpoint=http://id:secret@host, the endpoint must be http://HOST[:PORT] or https://HOST[:PORT]"
  })
  void rejectsInvalidUrlsWithoutRepeatingThem(String url, String cause) {
    assertEquals(
        "invalid S3 URL: " + cause + "; use s3://BUCKET/PREFIX[?endpoint=URL&region=REGION]",
        assertThrows(IllegalArgumentException.class, () -> parse(url)).getMessage());
  }

  private static S3Location parse(String url) {
    return S3Location.parse(URI.create(url));
  }
}
