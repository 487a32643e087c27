package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.model.TlsInfo;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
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

/**
 * The certificates of one port as their files are now, so that they can be renewed, and others
 * revoked, without a restart. A thread of its own looks at the files every two seconds; when the
 * new ones can't be read (they may be half written), handshakes go on with the last good ones.
 *
 * <p>The managers are thread-safe and never block.
 */
public final class CertificateReloader implements AutoCloseable {
  /** Who wants to know of renewals. Thread: the one that looks. */
  public interface Listener {
    /** What the files hold is in use. */
    void onReloaded();

    /** The files can't be used; what was in use stays. */
    void onReloadFailed(String reason);
  }

  private static final long POLL_INTERVAL_MILLIS = 2_000;

  private final TlsInfo files;
  private final Listener listener;
  private final ReloadingKeyManager keyManager;
  private final ReloadingTrustManager trustManager;
  private final ScheduledThreadPoolExecutor scheduler;

  /** What was loaded, or tried, last. Thread: watcher. */
  private List<FileTime> lastModifiedTimes;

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
      this.lastModifiedTimes = readModifiedTimes();
      ReloadingKeyManager.KeyMaterial server = loadServerKeyMaterial();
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

  /** Thread: watcher. */
  void reloadIfChanged() {
    try {
      List<FileTime> now = readModifiedTimes();
      if (now.equals(lastModifiedTimes)) {
        return;
      }
      lastModifiedTimes = now;
      ReloadingKeyManager.KeyMaterial server = loadServerKeyMaterial();
      ReloadingKeyManager.KeyMaterial client = loadClientKeyMaterial(server);
      trustManager.update(loadTrustPolicy());
      keyManager.update(server, client);
      listener.onReloaded();
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      listener.onReloadFailed(String.valueOf(e.getMessage()));
    }
  }

  private ReloadingKeyManager.KeyMaterial loadServerKeyMaterial()
      throws IOException, GeneralSecurityException {
    return loadKeyMaterial(
        Objects.requireNonNull(files.certFile(), "certificate"),
        Objects.requireNonNull(files.keyFile(), "key"));
  }

  private ReloadingKeyManager.KeyMaterial loadClientKeyMaterial(
      ReloadingKeyManager.KeyMaterial server) throws IOException, GeneralSecurityException {
    Path certificate = files.clientCertFile();
    Path key = files.clientKeyFile();
    return certificate == null || key == null ? server : loadKeyMaterial(certificate, key);
  }

  private static ReloadingKeyManager.KeyMaterial loadKeyMaterial(Path certificate, Path key)
      throws IOException, GeneralSecurityException {
    PrivateKey privateKey = PrivateKeyFile.read(key);
    X509Certificate[] chain = CertificateFile.read(certificate);
    // Both files are renewed one after the other, and may be looked at in between.
    if (!KeyPairValidator.matches(privateKey, chain[0].getPublicKey())) {
      throw new GeneralSecurityException(key + " isn't the key of " + certificate);
    }
    return new ReloadingKeyManager.KeyMaterial(privateKey, chain);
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

  private List<FileTime> readModifiedTimes() throws IOException {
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
    List<FileTime> times = new ArrayList<>();
    for (Path path : paths) {
      try {
        times.add(Files.getLastModifiedTime(path));
      } catch (NoSuchFileException beingReplaced) {
        times.add(FileTime.fromMillis(0));
      }
    }
    return times;
  }
}
