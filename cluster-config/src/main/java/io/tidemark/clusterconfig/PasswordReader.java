package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.Password;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads a password from its flag or its file. No error message contains the password. */
final class PasswordReader {
  private static final int MAX_BYTES = 72; // bcrypt ignores the rest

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
      try {
        password = Files.readString(file).replaceFirst("[\r\n]+\\z", "");
      } catch (IOException e) {
        flags.addInvalidValue(
            fileFlag,
            e.getClass().getSimpleName()
                + "; give the path of a readable UTF-8 file that holds the password");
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
}
