package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.Password;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a password from its flag or its file. No error message contains the password. */
final class PasswordReader {
  private static final int MAX_BYTES = 72; // bcrypt ignores the rest

  private static final Pattern INVISIBLE = Pattern.compile("\\A\\p{Z}|\\p{Z}\\z|[\\p{Cc}\\p{Cf}]");

  private PasswordReader() {}

  /** Returns null if neither {@code --NAME} nor {@code --NAME-file} gives one. */
  static @Nullable Password read(FlagValues flags, String name) {
    String fileFlag = name + "-file";
    String password = flags.string(name);
    Path file = flags.path(fileFlag);
    if (file == null && password.isEmpty()) {
      return null;
    }
    if (file != null && !password.isEmpty()) {
      flags.addError("--" + name + " and --" + fileFlag + " are mutually exclusive");
    } else if (file != null) {
      password = readFile(flags, fileFlag, file);
      if (password == null) {
        return null;
      }
    }
    if (password.isEmpty() || password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      flags.addError(
          "the %s in %s must have from 1 to %s bytes"
              .formatted(
                  name.replace('-', ' '), file == null ? flags.source(name) : file, MAX_BYTES));
    }
    return new Password(password);
  }

  /** Returns null after it has recorded an error. */
  private static @Nullable String readFile(FlagValues flags, String flag, Path file) {
    byte[] contents;
    try {
      contents = Files.readAllBytes(file);
    } catch (IOException e) {
      // A path that does not exist may be the password itself.
      flags.addInvalidValue(
          flag,
          (Files.exists(file) ? "cannot read " + file + ": " : "")
              + e.getClass().getSimpleName()
              + "; give the path of a readable UTF-8 file that holds the password");
      return null;
    }
    String password;
    try {
      password = PasswordFile.decode(file, contents);
    } catch (IOException e) {
      flags.addInvalidValue(flag, String.valueOf(e.getMessage()));
      return null;
    }
    warnOfInvisibleText(flags, file, contents, password);
    return password;
  }

  /** These are not errors, because a cluster may have stored such a password, and must start. */
  private static void warnOfInvisibleText(
      FlagValues flags, Path file, byte[] contents, String password) {
    if (new String(contents, StandardCharsets.UTF_8).startsWith("\uFEFF")) {
      flags.addWarning(
          file
              + " begins with a byte order mark, which is not part of the password. Tidemark 0.6.0"
              + " and earlier included it: if they set the password from this file, log in with"
              + " U+FEFF before the password, and set it again with `user passwd`. Save the file"
              + " without the mark to end this warning");
    }
    if (INVISIBLE.matcher(password).find()) {
      flags.addWarning(
          "the password in "
              + file
              + " begins or ends with a space, or has a line break or an invisible character, which"
              + " counts as part of it; if that is a mistake, save the password alone on one line");
    }
  }
}
