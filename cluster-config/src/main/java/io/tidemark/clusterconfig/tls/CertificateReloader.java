package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.model.TlsInfo;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the certificates, CAs and CRL of one port in step with their files, so that they can be
 * replaced without a restart. A thread of its own polls the contents of the files every two
 * seconds. While they are unusable (they may be half written, or not readable yet), handshakes use
 * the last good ones and every poll tries again.
 *
 * <p>The managers are thread-safe and never block.
 */
public final class CertificateReloader implements AutoCloseable {
  /** Is notified of reloads. Thread: the poller. */
  public interface Listener {
    /** The new contents of the files are in use. */
    void onReloaded();

    /** The files are unusable; not repeated while the reason stays the same. */
    void onReloadFailed(String reason);
  }

  private static final long POLL_INTERVAL_MILLIS = 2_000;

  private final TlsInfo files;
  private final Listener listener;
  private final ReloadingKeyManager keyManager;
  private final ReloadingTrustManager trustManager;
  private final ScheduledThreadPoolExecutor scheduler;

  /** The contents of the files at the last successful load. Thread: the poller. */
  private List<ByteBuffer> loadedContents;

  /** Why the last poll failed, so that a persistent cause is reported once. Thread: the poller. */
  private @Nullable String lastFailure;

  /**
   * Reads the files; blocks on them.
   *
   * @param threadName name of the thread that looks
   * @throws IOException with what is wrong
   */
  public CertificateReloader(String threadName, TlsInfo files, Listener listener)
      throws IOException {
    this.files = files;
    this.listener = listener;
    try {
      this.loadedContents = readContents();
      KeyMaterial server = loadServerKeyMaterial();
      this.keyManager = new ReloadingKeyManager(server, loadClientKeyMaterial(server));
      this.trustManager = new ReloadingTrustManager(loadTrustPolicy());
    } catch (GeneralSecurityException e) {
      throw new IOException(e.getMessage(), e);
    }
    this.scheduler =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, threadName);
              thread.setDaemon(true);
              return thread;
            });
    var unused =
        scheduler.scheduleWithFixedDelay(
            this::reloadIfChanged,
            POLL_INTERVAL_MILLIS,
            POLL_INTERVAL_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  /** What this side shows. */
  public X509ExtendedKeyManager keyManager() {
    return keyManager;
  }

  /** Whom this side believes. */
  public X509ExtendedTrustManager trustManager() {
    return trustManager;
  }

  /**
   * Whether whoever connects must show a certificate; as in etcd, an authority is demand enough.
   */
  public boolean requiresClientCert() {
    return files.clientCertAuth() || files.trustedCaFile() != null;
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
  }

  /** Thread: the poller. */
  void reloadIfChanged() {
    try {
      List<ByteBuffer> contents = readContents();
      if (contents.equals(loadedContents) && lastFailure == null) {
        return;
      }
      KeyMaterial server = loadServerKeyMaterial();
      KeyMaterial client = loadClientKeyMaterial(server);
      trustManager.update(loadTrustPolicy());
      keyManager.update(server, client);
      loadedContents = contents;
      lastFailure = null;
      listener.onReloaded();
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      String reason = String.valueOf(e.getMessage());
      if (!reason.equals(lastFailure)) {
        lastFailure = reason;
        listener.onReloadFailed(reason);
      }
    }
  }

  private KeyMaterial loadServerKeyMaterial() throws IOException, GeneralSecurityException {
    return KeyMaterial.read(
        Objects.requireNonNull(files.certFile(), "certificate"),
        Objects.requireNonNull(files.keyFile(), "key"));
  }

  private KeyMaterial loadClientKeyMaterial(KeyMaterial server)
      throws IOException, GeneralSecurityException {
    Path certificate = files.clientCertFile();
    Path key = files.clientKeyFile();
    return certificate == null || key == null ? server : KeyMaterial.read(certificate, key);
  }

  private ReloadingTrustManager.Policy loadTrustPolicy()
      throws IOException, GeneralSecurityException {
    Path crlFile = files.crlFile();
    Set<BigInteger> revoked =
        crlFile == null ? Set.of() : CertificateFile.readRevokedSerials(crlFile);
    Path caFile = files.trustedCaFile();
    List<X509Certificate> cas = caFile == null ? List.of() : List.of(CertificateFile.read(caFile));
    return new ReloadingTrustManager.Policy(
        caFile == null && files.autoTls()
            ? null
            : new CertificateVerifier(caFile == null ? SystemRoots.read(System.getenv()) : cas),
        cas,
        revoked,
        files.allowedCommonNames(),
        files.allowedHostnames());
  }

  /** Modification times would miss a file that is replaced with its time preserved. */
  private List<ByteBuffer> readContents() throws IOException {
    List<Path> paths =
        Stream.of(
                files.certFile(),
                files.keyFile(),
                files.clientCertFile(),
                files.clientKeyFile(),
                files.trustedCaFile(),
                files.crlFile())
            .filter(Objects::nonNull)
            .toList();
    List<ByteBuffer> contents = new ArrayList<>();
    for (Path path : paths) {
      contents.add(ByteBuffer.wrap(TlsFile.read(path)));
    }
    return contents;
  }
}
