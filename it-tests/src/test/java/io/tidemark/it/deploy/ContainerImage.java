package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.at;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.strings;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;

/**
 * The image that {@code scripts/package} builds, unpacked by umoci.
 *
 * @param root the root file system
 * @param command the image's CMD
 * @param path the image's PATH
 */
record ContainerImage(Path root, List<String> command, String path) {
  private static final Path OUTPUT = Product.installation().resolveSibling("image-test");

  /** Returns the image of the current installation. Test JVMs build it once and share it. */
  static synchronized ContainerImage get() throws IOException {
    Path config = Files.createDirectories(OUTPUT).resolve("bundle/config.json");
    try (FileChannel lock =
        FileChannel.open(
            OUTPUT.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      lock.lock();
      // The build gives its files a fixed modification time, but creates this directory anew.
      FileTime built = Files.getLastModifiedTime(Product.installation().resolve("lib"));
      if (!Files.exists(config) || Files.getLastModifiedTime(config).compareTo(built) < 0) {
        buildAndUnpack();
      }
    }
    JsonElement process = at(JsonParser.parseString(Files.readString(config)), "process");
    return new ContainerImage(
        OUTPUT.resolve("bundle/rootfs"),
        strings(process, "args"),
        strings(process, "env").stream()
            .filter(entry -> entry.startsWith("PATH="))
            .findFirst()
            .orElseThrow()
            .substring("PATH=".length()));
  }

  /** Returns the file that {@code scripts/package image} writes. */
  static Path archive() {
    String arch = run(ExternalCommand.of("dpkg", "--print-architecture")).strip();
    return OUTPUT.resolveSibling("tidemark-image-" + arch + ".tar");
  }

  private static void buildAndUnpack() throws IOException {
    Path layout = OUTPUT.resolve("layout");
    Path bundle = OUTPUT.resolve("bundle");
    run(ExternalCommand.of("rm", "-rf", layout.toString(), bundle.toString()));
    Commands.buildPackage("image");
    run(ExternalCommand.of("tar", "-x", "-f", archive().toString(), "--one-top-level=" + layout));
    String umoci = Product.repositoryRoot().resolve(".tools/umoci/umoci").toString();
    run(
        ExternalCommand.of(
            umoci,
            "unpack",
            "--image",
            layout + ":" + TidemarkVersion.TIDEMARK,
            bundle.toString()));
  }
}
