package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.model.TlsInfo;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Reloads the certificates, CAs and CRL of one port when their files change, so that they can be
 * rotated without a restart. A dedicated thread polls the file contents every two seconds. While
 * the files are unusable (for example, partially written or not yet readable), handshakes use the
 * last valid versions and each poll retries.
 *
 * <p>The key and trust managers are thread-safe and never block.
 */
public final class CertificateReloader implements AutoCloseable {
  /** Receives reload notifications on the polling thread. */
  public interface Listener {
    /** Called after the new file contents have taken effect. */
    void onReloaded();

    /** Called when the files are unusable. Not called again until the reason changes. */
    void onReloadFailed(String reason);
  }

  private static final long POLL_INTERVAL_MILLIS = 2_000;

  private final TlsInfo files;
  private final Listener listener;
  private final ReloadingKeyManager keyManager;
  private final ReloadingTrustManager trustManager;
  private final ScheduledThreadPoolExecutor scheduler;

  /** The file contents at the last successful load. Confined to the polling thread. */
  private List<ByteBuffer> loadedContents;

  /**
   * The reason why the last poll failed, so that a persistent failure is reported once. Confined to
   * the polling thread.
   */
  private @Nullable String lastFailure;

  /**
   * Loads the files and starts polling. Blocks on file I/O.
   *
   * @param threadName name of the polling thread
   * @throws IOException if a file is unreadable or invalid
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

  /** Returns the key manager that presents the current certificate. */
  public X509ExtendedKeyManager keyManager() {
    return keyManager;
  }

  /**
   * Returns the trust manager that verifies remote certificates against the current CAs and CRL.
   */
  public X509ExtendedTrustManager trustManager() {
    return trustManager;
  }

  /**
   * Returns whether incoming connections must present a certificate. As in etcd, setting a trusted
   * CA file implies this.
   */
  public boolean requiresClientCert() {
    return files.clientCertAuth() || files.trustedCaFile() != null;
  }

  /** Returns the validity of each file of certificates, as it was last loaded. Thread-safe. */
  public List<CertificateValidity> validity(Instant now) {
    // The same file can serve several purposes. Its chain then decides, which is added last.
    Map<Path, CertificateValidity> byFile = new TreeMap<>();
    Path caFile = files.trustedCaFile();
    if (caFile != null) {
      byFile.put(
          caFile,
          CertificateValidity.ofCas(caFile, List.of(trustManager.getAcceptedIssuers()), now));
    }
    Path clientFile = files.clientCertFile();
    if (clientFile != null) {
      byFile.put(clientFile, CertificateValidity.ofChain(clientFile, keyManager.clientChain()));
    }
    Path serverFile = Objects.requireNonNull(files.certFile());
    byFile.put(serverFile, CertificateValidity.ofChain(serverFile, keyManager.serverChain()));
    return List.copyOf(byFile.values());
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
  }

  /** Runs one poll. Called on the polling thread. */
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
        files.allowedHostnames(),
        Set.of());
  }

  /**
   * Reads all files. Comparing modification times instead would miss a replacement that preserves
   * the timestamp.
   */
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
