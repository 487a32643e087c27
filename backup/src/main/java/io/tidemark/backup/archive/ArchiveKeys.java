package io.tidemark.backup.archive;

import com.google.crypto.tink.StreamingAead;
import com.google.crypto.tink.subtle.AesGcmHkdfStreaming;
import com.google.crypto.tink.subtle.Hkdf;
import io.tidemark.clusterconfig.types.Redaction;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The encryption keys of an archive. The first encrypts new objects, and all can decrypt, so that a
 * key can be rotated.
 *
 * <p>Objects are encrypted with Tink's AES-GCM-HKDF streaming AEAD
 * (https://developers.google.com/tink/streaming-aead/aes_gcm_hkdf_streaming), with the object's
 * name as the associated data. Immutable.
 */
public final class ArchiveKeys {
  /** Encrypts nothing. */
  public static final ArchiveKeys NONE = new ArchiveKeys(Map.of());

  private static final int KEY_BYTES = 32;
  private static final int CIPHERTEXT_SEGMENT_BYTES = 64 * 1024;

  /** By key ID, in the order of the file. */
  private final Map<String, StreamingAead> keys;

  private ArchiveKeys(Map<String, StreamingAead> keys) {
    this.keys = keys;
  }

  /**
   * Reads a file with one key on each line.
   *
   * @param file null for {@link #NONE}
   * @throws IOException with a user-facing message, if the file is unreadable or invalid
   */
  public static ArchiveKeys read(@Nullable Path file) throws IOException {
    if (file == null) {
      return NONE;
    }
    List<String> lines;
    try {
      lines =
          Files.readAllLines(file, StandardCharsets.US_ASCII).stream()
              .map(String::strip)
              .filter(line -> !line.isEmpty())
              .toList();
    } catch (CharacterCodingException binary) {
      lines = List.of();
    } catch (IOException e) {
      throw new IOException(
          "cannot read the key file: " + e.getClass().getName() + ": " + Redaction.path(file));
    }
    if (lines.isEmpty() || lines.stream().anyMatch(line -> line.length() < KEY_BYTES)) {
      throw new IOException(
          "each line of the key file "
              + file
              + " must be a key of at least 32 ASCII characters; create one with `openssl rand -base64 32`");
    }
    Map<String, StreamingAead> keys = new LinkedHashMap<>();
    try {
      for (String line : lines) {
        byte[] key = line.getBytes(StandardCharsets.US_ASCII);
        byte[] id =
            Hkdf.computeHkdf(
                "HmacSha256", key, new byte[0], "key ID".getBytes(StandardCharsets.US_ASCII), 4);
        keys.put(
            HexFormat.of().formatHex(id),
            new AesGcmHkdfStreaming(key, "HmacSha256", KEY_BYTES, CIPHERTEXT_SEGMENT_BYTES, 0));
      }
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the key file " + file + ": " + e.getMessage(), e);
    }
    return new ArchiveKeys(keys);
  }

  /** Returns the ID of the key for new objects, or the empty string if there is none. */
  String currentId() {
    return keys.keySet().stream().findFirst().orElse("");
  }

  OutputStream encrypt(ArchiveObject object, OutputStream out) throws IOException {
    try {
      return object.keyId().isEmpty()
          ? out
          : key(object).newEncryptingStream(out, associatedData(object));
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  InputStream decrypt(ArchiveObject object, InputStream in) throws IOException {
    try {
      return object.keyId().isEmpty()
          ? in
          : key(object).newDecryptingStream(in, associatedData(object));
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  /**
   * Fails if an object needs a key that is not among these, or has none although there are keys.
   */
  void requireKey(ArchiveObject object) throws DamagedArchiveException {
    if (object.keyId().isEmpty() && !keys.isEmpty()) {
      // Otherwise, write access to the store would be enough to forge a backup.
      throw new DamagedArchiveException(
          object, "is not encrypted, and is therefore read only without a key file");
    }
    if (!object.keyId().isEmpty() && !keys.containsKey(object.keyId())) {
      throw new DamagedArchiveException(
          object,
          "is encrypted with key "
              + object.keyId()
              + ", but "
              + (keys.isEmpty()
                  ? "no key file was given"
                  : "the key file has only " + String.join(", ", keys.keySet())));
    }
  }

  private StreamingAead key(ArchiveObject object) {
    return Objects.requireNonNull(keys.get(object.keyId()));
  }

  private static byte[] associatedData(ArchiveObject object) {
    return object.name().getBytes(StandardCharsets.US_ASCII);
  }
}
