package io.tidemark.backups3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class S3UploadTest {
  @Test
  void tenThousandPartsHold241Gigabytes() {
    assertEquals(5 << 20, S3Upload.partSize(0));
    assertEquals(41 << 20, S3Upload.partSize(9_999));
    assertEquals(
        241, IntStream.range(0, 10_000).mapToLong(S3Upload::partSize).sum() / 1_000_000_000);
  }
}
