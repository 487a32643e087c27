package io.tidemark.clusterconfig;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

/** Reads a YAML file into nodes, with its aliases and merge keys resolved. Stateless. */
final class YamlDocument {
  private static final Set<String> NULLS = Set.of("", "~", "null", "Null", "NULL");

  private static final LoadSettings SETTINGS =
      LoadSettings.builder().setSchema(new TextSchema()).build();

  private YamlDocument() {}

  /**
   * Returns the root of the first document, or empty if there is none. As in etcd, later documents
   * are ignored.
   *
   * @throws SyntaxException if the file is not YAML
   */
  static Optional<Node> read(Path file) throws IOException, SyntaxException {
    try (InputStream bytes = Files.newInputStream(file)) {
      Iterator<Node> documents = new Compose(SETTINGS).composeAllFromInputStream(bytes).iterator();
      return documents.hasNext() ? Optional.of(documents.next()) : Optional.empty();
    } catch (YamlEngineException | IllegalArgumentException e) {
      if (e instanceof ReaderException || e.getCause() instanceof CharacterCodingException) {
        throw new SyntaxException(
            "invalid or control characters; save it as UTF-8, or as UTF-16 with a byte order mark");
      }
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw new SyntaxException(
          "invalid YAML"
              + (e instanceof MarkedYamlEngineException marked ? position(marked) : "")
              + "; indent with spaces, write `key: value`, and put a value with special characters in single quotes");
    }
  }

  private static String position(MarkedYamlEngineException e) {
    return e.getProblemMark()
            .map(at -> " at line " + (at.getLine() + 1) + ", column " + (at.getColumn() + 1))
            .orElse("")
        + e.getContextMark()
            .map(start -> ", in the text that starts in line " + (start.getLine() + 1))
            .orElse("");
  }

  /** Has neither the library's message nor its exception, because they quote the file's secrets. */
  static final class SyntaxException extends Exception {
    private static final long serialVersionUID = 1L;

    SyntaxException(String message) {
      super(message);
    }
  }

  /** Tags every scalar as text, except null and the merge key. */
  private static final class TextSchema extends FailsafeSchema {
    @Override
    public ScalarResolver getScalarResolver() {
      return (text, plain) -> {
        if (plain && NULLS.contains(text)) {
          return Tag.NULL;
        }
        return plain && text.equals("<<") ? Tag.MERGE : Tag.STR;
      };
    }
  }
}
