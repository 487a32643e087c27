package io.tidemark.ctl.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ByteSizeTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0, 0 B",
    "1023B, 1023, 1023 B",
    "1kb, 1000, 1000 B",
    "1.5Ki, 1536, 1.5 KiB",
    "400MiB, 419430400, 400 MiB",
    "2 GB, 2000000000, 1.9 GiB",
    "7EiB, 8070450532247928832, 7 EiB"
  })
  void readsAndWritesSizes(String text, long bytes, String formatted) {
    assertEquals(bytes, ByteSize.parse("--bytes", text));
    assertEquals(formatted, ByteSize.format(bytes));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "-1", "MiB", "1iB", "1,000", "1e3", "8EiB", "4 00"})
  void rejectsOtherText(String text) {
    assertThrows(CommandException.class, () -> ByteSize.parse("--bytes", text));
  }
}
