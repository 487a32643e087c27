package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.model.Password;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class PasswordReaderTest {
  private static final String SECRET = "p\u00e4$$ #hunter2";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE"})
  void theByteOrderMarkAndFinalLineBreaksAreNotPartOfThePassword(String encoding)
      throws IOException {
    for (String end : List.of("", "\n", "\r\n", "\r\n\r\n")) {
      Path file = save("\uFEFF" + SECRET + end, encoding);
      assertEquals(new Password(SECRET), root(file).config().security().rootPassword());
      MemberConfig standby =
          ConfigTestUtils.config(
              "--standby-of=http://127.0.0.1:1",
              "--standby-user=root",
              "--standby-password-file=" + file);
      assertEquals(new Password(SECRET), Objects.requireNonNull(standby.standby()).password());
    }
  }

  @Test
  void theLimitAppliesToThePasswordAndNotToTheFile() throws IOException {
    String longest = "x".repeat(72);
    Path file = save("\uFEFF" + longest + "\r\n", "UTF-16LE");
    assertEquals(new Password(longest), root(file).config().security().rootPassword());
    assertEquals(
        List.of("the root password in " + file + " must have from 1 to 72 bytes"),
        ConfigTestUtils.errors("--root-password-file=" + save("\uFEFF\r\n", "UTF-8")));
  }

  @Test
  void warnsOnlyOfTheMarkThatEarlierReleasesStored() throws IOException {
    Path file = save("\uFEFF" + SECRET, "UTF-8");
    assertWarning(file + " begins with a byte order mark", file);
    assertEquals(List.of(), root(save("\uFEFF" + SECRET, "UTF-16LE")).warnings());
    assertEquals(List.of(), root(save(SECRET + "\r\n", "UTF-8")).warnings());
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s ", " %s", "%s\t", "%s\u00a0", "%s\u200b", "\n%s", "%s\n# comment"})
  void keepsInvisibleCharactersAndWarnsOfThem(String form) throws IOException {
    String password = form.replace("%s", SECRET);
    Path file = save(password + "\r\n", "UTF-8");
    assertEquals(new Password(password), root(file).config().security().rootPassword());
    assertWarning("the password in " + file + " begins or ends with a space", file);
  }

  @ParameterizedTest
  @CsvSource({"p\u00e4ss, ISO-8859-1, invalid", "pass, UTF-16LE, NUL", "pass, UTF-16BE, NUL"})
  void rejectsOtherEncodings(String password, String encoding, String kind) throws IOException {
    Path file = save(password + "\r\n", encoding);
    assertEquals(
        List.of(
            "invalid value for flag -root-password-file: %s has %s characters; save it as UTF-8, or as UTF-16 with a byte order mark"
                .formatted(file, kind)),
        ConfigTestUtils.errors("--root-password-file=" + file));
  }

  @Test
  void namesAnUnreadableFileOnlyIfItExists() {
    String remedy = "; give the path of a readable UTF-8 file that holds the password";
    String prefix = "invalid value for flag -root-password-file: ";
    assertEquals(
        List.of(prefix + "cannot read " + directory + ": IOException" + remedy),
        ConfigTestUtils.errors("--root-password-file=" + directory));
    assertEquals(
        List.of(prefix + "NoSuchFileException" + remedy),
        ConfigTestUtils.errors("--root-password-file=hunter2"));
  }

  private static void assertWarning(String start, Path file) {
    List<String> warnings = root(file).warnings();
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(warnings.getFirst().startsWith(start), warnings::toString);
    assertFalse(warnings.getFirst().contains("hunter2"));
  }

  private static ConfigResult.Valid root(Path file) {
    return ConfigTestUtils.valid(Map.of(), "--root-password-file=" + file);
  }

  private Path save(String text, String encoding) throws IOException {
    return Files.writeString(directory.resolve("password"), text, Charset.forName(encoding));
  }
}
