package io.tidemark.testkit.compat;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.InspectContainerResponse;
import io.tidemark.testkit.TidemarkMember;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.ExecConfig;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.output.OutputFrame;
import org.testcontainers.containers.wait.strategy.WaitStrategy;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.lifecycle.Startable;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/**
 * Replaces Testcontainers' class of the same name. For an image of etcd, it runs one member in this
 * JVM, with the flags and the {@code ETCD_*} variables of the container. Any other image runs in
 * Docker, as before.
 *
 * <p>{@link #start} returns when the member is ready, whatever the wait strategy. The member
 * listens on 127.0.0.1 and logs through SLF4J, so networks and log consumers have no effect.
 * Configure an instance on one thread.
 *
 * @param <SELF> the type that the configuring methods return
 */
public class GenericContainer<SELF extends GenericContainer<SELF>>
    extends org.testcontainers.containers.GenericContainer<SELF> {
  private static final Pattern ETCD_IMAGE =
      Pattern.compile("(.*[/-])?(etcd|tidemark)(-amd64|-arm64)?");

  private final String imageName;
  private final boolean inProcess;
  private final Deployment deployment = new Deployment();
  private volatile int peerPort = Etcd.ETCD_PEER_PORT;

  /** Creates a stopped container for the given image. */
  public GenericContainer(String image) {
    this(DockerImageName.parse(image));
  }

  /** Creates a stopped container for the given image. */
  public GenericContainer(DockerImageName image) {
    this(image, ETCD_IMAGE.matcher(image.getRepository()).matches());
  }

  /** Creates a stopped container for an image that the test builds, and that runs in Docker. */
  public GenericContainer(Future<String> image) {
    super(image);
    this.imageName = "a built image";
    this.inProcess = false;
  }

  GenericContainer(DockerImageName image, boolean inProcess) {
    super(image);
    this.imageName = image.asCanonicalNameString();
    this.inProcess = inProcess;
  }

  /**
   * Returns the member, through which a test can inject faults.
   *
   * @throws IllegalStateException if the container has not been started, or runs in Docker
   */
  public TidemarkMember member() {
    return findMember()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "no member runs for " + imageName + "; call start() first"));
  }

  Optional<TidemarkMember> findMember() {
    return deployment.cluster().map(cluster -> cluster.member(0));
  }

  @Override
  public void start() {
    if (!inProcess) {
      super.start();
    } else if (!isRunning()) {
      configure();
      ContainerCommand command = new ContainerCommand(this);
      peerPort = command.peerPort();
      deployment.start(command::toBuilder);
      containerIsStarting(new InspectContainerResponse(), false);
      containerIsStarted(new InspectContainerResponse(), false);
    }
  }

  /** Kills the member and deletes its data, as the removal of a container does. */
  @Override
  public void stop() {
    deployment.close();
    super.stop();
  }

  @Override
  public boolean isRunning() {
    return inProcess
        ? findMember().filter(TidemarkMember::isRunning).isPresent()
        : super.isRunning();
  }

  @Override
  public boolean isCreated() {
    return inProcess ? findMember().isPresent() : super.isCreated();
  }

  @Override
  public String getDockerImageName() {
    return inProcess ? imageName : super.getDockerImageName();
  }

  @Override
  public String getContainerName() {
    return inProcess ? member().name() : super.getContainerName();
  }

  @Override
  public String getHost() {
    if (!inProcess) {
      return super.getHost();
    }
    // Certificates usually name localhost, but jetcd connects only to its first address.
    return InetAddress.getLoopbackAddress() instanceof Inet4Address ? "localhost" : "127.0.0.1";
  }

  /**
   * Maps the peer port to the member's, and any other to its client port, which serves metrics too.
   */
  @Override
  public Integer getMappedPort(int port) {
    if (!inProcess) {
      return super.getMappedPort(port);
    }
    return (port == peerPort ? member().peerEndpoint() : member().clientEndpoint()).getPort();
  }

  @Override
  public ExecResult execInContainer(Charset charset, ExecConfig config)
      throws IOException, InterruptedException {
    requireDocker();
    return super.execInContainer(charset, config);
  }

  @Override
  public ExecResult execInContainer(Charset charset, String... command)
      throws IOException, InterruptedException {
    requireDocker();
    return super.execInContainer(charset, command);
  }

  private void requireDocker() {
    if (inProcess) {
      throw new UnsupportedOperationException(
          "the member runs in this JVM, so there is no container for a command; use a client instead of etcdctl");
    }
  }

  // These overrides let a chain of calls on the raw type return this class.

  @Override
  public SELF withExposedPorts(Integer... ports) {
    return super.withExposedPorts(ports);
  }

  @Override
  public SELF withCommand(String command) {
    return super.withCommand(command);
  }

  @Override
  public SELF withCommand(String... commandParts) {
    return super.withCommand(commandParts);
  }

  @Override
  public SELF withEnv(String key, String value) {
    return super.withEnv(key, value);
  }

  @Override
  public SELF waitingFor(WaitStrategy strategy) {
    return super.waitingFor(strategy);
  }

  @Override
  public SELF dependsOn(Startable... others) {
    return super.dependsOn(others);
  }

  @Override
  public SELF withEnv(Map<String, String> variables) {
    return super.withEnv(variables);
  }

  @Override
  public SELF withLabel(String key, String value) {
    return super.withLabel(key, value);
  }

  @Override
  public SELF withNetwork(Network network) {
    return super.withNetwork(network);
  }

  @Override
  public SELF withNetworkAliases(String... aliases) {
    return super.withNetworkAliases(aliases);
  }

  @SuppressWarnings("deprecation")
  @Override
  public SELF withFileSystemBind(String hostPath, String path) {
    return super.withFileSystemBind(hostPath, path);
  }

  @SuppressWarnings("deprecation")
  @Override
  public SELF withFileSystemBind(String hostPath, String path, BindMode mode) {
    return super.withFileSystemBind(hostPath, path, mode);
  }

  @Override
  public SELF withClasspathResourceMapping(String resource, String path, BindMode mode) {
    return super.withClasspathResourceMapping(resource, path, mode);
  }

  @Override
  public SELF withCopyFileToContainer(MountableFile file, String path) {
    return super.withCopyFileToContainer(file, path);
  }

  @Override
  public SELF withStartupTimeout(Duration timeout) {
    return super.withStartupTimeout(timeout);
  }

  @Override
  public SELF withStartupAttempts(int attempts) {
    return super.withStartupAttempts(attempts);
  }

  @Override
  public SELF withLogConsumer(Consumer<OutputFrame> consumer) {
    return super.withLogConsumer(consumer);
  }

  @Override
  public SELF withCreateContainerCmdModifier(Consumer<CreateContainerCmd> modifier) {
    return super.withCreateContainerCmdModifier(modifier);
  }

  @Override
  public SELF withReuse(boolean reusable) {
    return super.withReuse(reusable);
  }

  @Override
  public SELF withCopyToContainer(Transferable content, String path) {
    if (inProcess && content instanceof MountableFile file) {
      return withCopyFileToContainer(file, path);
    }
    return super.withCopyToContainer(content, path);
  }
}
