package io.tidemark.it.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;

/** Runs the commands that a deployment test needs to succeed. */
final class Commands {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** With the JVM flags of production, the training run alone takes a minute or two. */
  private static final Duration PACKAGE_TIMEOUT = Duration.ofMinutes(6);

  private Commands() {}

  /** Returns the standard output of the command, and fails the test unless it exits with 0. */
  static String run(ExternalCommand command) {
    return run(command, TIMEOUT);
  }

  /** Runs {@code scripts/package}, with an AOT cache for the JVM flags of the tests. */
  static void buildPackage(String target) {
    run(
        ExternalCommand.of(Product.script("package").toString(), target)
            .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS)),
        PACKAGE_TIMEOUT);
  }

  /** Returns the Debian package of the current installation, which is built if it is older. */
  static synchronized Path debianPackage() throws IOException {
    String arch = run(ExternalCommand.of("dpkg", "--print-architecture")).strip();
    Path deb =
        Product.installation()
            .resolveSibling(
                "tidemark_%s_%s.deb".formatted(TidemarkVersion.TIDEMARK.replace('-', '~'), arch));
    try (FileChannel lock =
        FileChannel.open(
            deb.resolveSibling("deb.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      lock.lock(); // against other test JVMs
      FileTime built = Files.getLastModifiedTime(Product.installation().resolve("lib"));
      if (!Files.exists(deb) || Files.getLastModifiedTime(deb).compareTo(built) < 0) {
        buildPackage("deb");
      }
    }
    return deb;
  }

  private static String run(ExternalCommand command, Duration timeout) {
    Result result = command.run(timeout);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  /** Returns the path of a Kubernetes program or Helm. Skips the test if it is not installed. */
  static String kubernetes(String program) {
    Path path = Product.repositoryRoot().resolve(".tools/kubernetes/bin").resolve(program);
    assumeTrue(Files.isExecutable(path), "needs Kubernetes: run scripts/tools kubernetes");
    return path.toString();
  }

  /** Parses a stream of YAML documents, and leaves out the empty ones. */
  static List<JsonObject> parseYaml(String text) {
    List<JsonObject> documents = new ArrayList<>();
    for (Object document : new Yaml().loadAll(text)) {
      if (document != null) {
        documents.add(new Gson().toJsonTree(document).getAsJsonObject());
      }
    }
    return documents;
  }

  /** Returns the element at a dotted path of field names and array indexes, or null. */
  static @Nullable JsonElement find(JsonElement root, String path) {
    JsonElement element = root;
    for (String name : path.split("\\.", -1)) {
      if (element == null) {
        break;
      }
      element =
          element.isJsonArray()
              ? element.getAsJsonArray().get(Integer.parseInt(name))
              : element.getAsJsonObject().get(name);
    }
    return element;
  }

  static JsonElement at(JsonElement root, String path) {
    return Objects.requireNonNull(find(root, path), path);
  }

  static String string(JsonElement root, String path) {
    return at(root, path).getAsString();
  }

  /** Returns the items of the array at a path; none if there is no such field. */
  static List<JsonElement> items(JsonElement root, String path) {
    List<JsonElement> items = new ArrayList<>();
    JsonElement array = find(root, path);
    if (array != null) {
      array.getAsJsonArray().forEach(items::add);
    }
    return items;
  }

  static List<String> strings(JsonElement root, String path) {
    return items(root, path).stream().map(JsonElement::getAsString).toList();
  }
}
