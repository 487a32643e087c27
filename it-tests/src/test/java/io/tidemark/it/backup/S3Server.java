package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.testkit.network.RelayNetwork;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * A SeaweedFS process on loopback with one bucket, behind a relay that injects outages.
 * Thread-safe.
 *
 * <p>Starting it sets the credentials as system properties, so {@link #url} also works in the test
 * JVM.
 */
public final class S3Server implements AutoCloseable {
  static final String BUCKET = "backups";
  static final String SECRET_PROPERTY = "aws.secretAccessKey";
  static final String SECRET = "test-secret-key";
  private static final String ACCESS_KEY = "test-access-key";

  private final int port = PortAllocator.allocate();
  private final RelayNetwork relay = new RelayNetwork("s3", 1);
  private final List<File> sockets = new ArrayList<>();
  private final Path unixSocket;
  private final Running weed;
  private final S3Client admin;

  private S3Server(Path program, Path dir) throws IOException {
    unixSocket = dir.resolve("s3.sock");
    Path config =
        Files.writeString(
            dir.resolve("s3.json"),
            """
            {"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
              "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
            """
                .formatted(ACCESS_KEY, SECRET));
    ExternalCommand command =
        ExternalCommand.of(
            program.toString(),
            "-logtostderr",
            "server",
            "-dir=" + dir,
            "-ip=127.0.0.1",
            "-ip.bind=127.0.0.1",
            "-master.telemetry=false",
            "-master.volumeSizeLimitMB=1024",
            "-master.raftHashicorp",
            "-master.electionTimeout=1s",
            "-volume.max=100",
            "-volume.minFreeSpace=0",
            "-filer.localSocket=" + dir.resolve("filer.sock"),
            "-s3.localSocket=" + unixSocket,
            "-s3",
            "-s3.config=" + config,
            "-s3.port=" + port,
            "-s3.port.iceberg=0");
    for (String flag :
        List.of(
            "master.port",
            "master.port.grpc",
            "volume.port",
            "volume.port.grpc",
            "filer.port",
            "filer.port.grpc",
            "s3.port.grpc")) {
      int allocated = PortAllocator.allocate();
      command = command.withArgs("-" + flag + "=" + allocated);
      if (flag.endsWith(
          ".port.grpc")) { // SeaweedFS also listens on a Unix socket at this fixed path
        sockets.add(
            new File("/tmp/seaweedfs-" + flag.replace(".port.", "-") + "-" + allocated + ".sock"));
      }
    }
    weed = command.inDirectory(dir).start(dir.resolve("seaweedfs.log"));
    Runtime.getRuntime().addShutdownHook(new Thread(weed::close, "it-exit-seaweedfs"));
    admin =
        S3Client.builder()
            .region(Region.US_EAST_1)
            .endpointOverride(URI.create("http://127.0.0.1:" + port))
            .forcePathStyle(true)
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .build();
    accept();
  }

  /**
   * Starts a server with its files in {@code dir}, and blocks until it accepts writes. Skips the
   * test if SeaweedFS is not installed.
   */
  public static S3Server start(Path dir) {
    Path program = Product.repositoryRoot().resolve(".tools/seaweedfs/bin/weed");
    assumeTrue(Files.isExecutable(program), "needs SeaweedFS; run scripts/tools seaweedfs");
    System.setProperty("aws.accessKeyId", ACCESS_KEY);
    System.setProperty(SECRET_PROPERTY, SECRET);
    S3Server server;
    try {
      server = new S3Server(program, Files.createDirectories(dir).toAbsolutePath());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      Await.until("SeaweedFS to accept writes", Duration.ofSeconds(60), server::prepareBucket);
      return server;
    } catch (AssertionError e) {
      server.close();
      throw new AssertionError(e.getMessage() + "\n" + server.weed.output().tail(), e);
    }
  }

  private boolean prepareBucket() {
    try {
      if (admin.listBuckets().buckets().isEmpty()) {
        createBucket(BUCKET);
      }
      // The first write creates a volume. The next blocks until the master has run for 15 s.
      for (int i = 0; i < 2; i++) {
        admin.putObject(
            request -> request.bucket(BUCKET).key("probe"), RequestBody.fromBytes(new byte[4096]));
      }
      admin.deleteObject(request -> request.bucket(BUCKET).key("probe"));
      return true;
    } catch (SdkException e) {
      return false;
    }
  }

  /** Returns the URL of a prefix in the bucket, including the endpoint. */
  public String url(String prefix) {
    return "s3://" + BUCKET + "/" + prefix + "?endpoint=" + endpoint();
  }

  /** Returns the HTTP URL of the relay. */
  public String endpoint() {
    return "http://127.0.0.1:" + relay.clientAddress(0).port();
  }

  /**
   * Returns the server's Unix socket, which other network namespaces can reach. Outages do not
   * affect it.
   */
  public Path unixSocket() {
    return unixSocket;
  }

  /** Returns the credentials for a child process. */
  public Map<String, String> environment() {
    return Map.of("AWS_ACCESS_KEY_ID", ACCESS_KEY, "AWS_SECRET_ACCESS_KEY", SECRET);
  }

  /** Opens a prefix in this JVM. Outages affect it too. The caller closes it. */
  public ObjectStore open(String prefix) {
    return ObjectStore.open(url(prefix));
  }

  /** Returns the number of multipart uploads that were neither completed nor aborted. */
  int incompleteUploads() {
    return admin.listMultipartUploads(request -> request.bucket(BUCKET)).uploads().size();
  }

  /**
   * Holds back all traffic, so that requests hang. {@link #resume} delivers it, possibly after the
   * client gave up.
   */
  public void pause() {
    relay.pause(0);
  }

  public void resume() {
    relay.resume(0);
  }

  /** Resets all connections, and every new one until {@link #accept}. */
  public void refuse() {
    relay.detach(0);
  }

  public void accept() {
    relay.attach(0, port, port);
  }

  void createBucket(String name) {
    admin.createBucket(request -> request.bucket(name));
  }

  @Override
  public void close() {
    admin.close();
    relay.close();
    weed.process().destroyForcibly().onExit().join();
    sockets.forEach(File::delete);
  }
}
