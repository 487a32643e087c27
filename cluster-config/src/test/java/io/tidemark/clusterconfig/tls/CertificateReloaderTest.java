package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.model.TlsInfo;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests certificate reloading. Most tests set modification times and trigger each poll explicitly.
 */
class CertificateReloaderTest {
  private static final String AUTH_FAILED_MESSAGE = "client certificate authentication failed";

  @TempDir Path directory;

  private final List<String> events = new CopyOnWriteArrayList<>();
  private final Semaphore reloads = new Semaphore(0);
  private long modifiedMillis = 1_000;

  @BeforeEach
  void installInitialFiles() throws IOException {
    install("node.crt", "shown.crt");
    install("node.key", "shown.key");
    install("ca.crt", "ca.crt");
  }

  @Test
  void servesRenewedCertificateAndKeepsOldOneForInFlightHandshakes() throws Exception {
    try (CertificateReloader reloader = open(null, List.of(), List.of())) {
      String first = alias(reloader);
      reloader.reloadIfChanged();
      assertEquals(first, alias(reloader));
      install("renewed.crt", "shown.crt");
      install("renewed.key", "shown.key");
      reloader.reloadIfChanged();
      String second = alias(reloader);
      assertEquals(
          certificate("renewed.crt"), reloader.keyManager().getCertificateChain(second)[0]);
      assertEquals(certificate("node.crt"), reloader.keyManager().getCertificateChain(first)[0]);
      assertNotNull(reloader.keyManager().getPrivateKey(first));
      assertEquals(List.of("renewed"), events);
    }
  }

  @Test
  void reportsTheNextExpiryOfEachLoadedFile() throws Exception {
    Path ca = directory.resolve("ca.crt");
    Path shown = directory.resolve("shown.crt");
    try (CertificateReloader reloader = open(null, List.of(), List.of())) {
      Instant now = Instant.now();
      assertEquals(
          List.of(validity(ca, "ca.crt"), validity(shown, "node.crt")), reloader.validity(now));

      install("renewed.crt", "shown.crt"); // not loaded, because the key is still the old one
      reloader.reloadIfChanged();
      assertEquals(validity(shown, "node.crt"), reloader.validity(now).get(1));
      install("renewed.key", "shown.key");
      reloader.reloadIfChanged();
      assertEquals(validity(shown, "renewed.crt"), reloader.validity(now).get(1));
    }
  }

  @Test
  void anExpiredCertificateEndsAChainButNotAListOfCas() throws Exception {
    List<X509Certificate> both = List.of(certificate("ca.crt"), certificate("expired.crt"));
    assertEquals(validity(directory, "expired.crt"), CertificateValidity.ofChain(directory, both));
    assertEquals(
        validity(directory, "ca.crt"), CertificateValidity.ofCas(directory, both, Instant.now()));
    assertEquals(
        validity(directory, "ca.crt"), CertificateValidity.ofCas(directory, both, Instant.MAX));
    assertEquals(
        validity(directory, "expired.crt"),
        CertificateValidity.ofCas(directory, both, Instant.MIN));
  }

  private static CertificateValidity validity(Path file, String resource) throws Exception {
    X509Certificate certificate = certificate(resource);
    return new CertificateValidity(
        file, certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant());
  }

  @Test
  void keepsCertificatesWhenFilesAreUnreadable() throws Exception {
    try (CertificateReloader reloader = open(null, List.of(), List.of())) {
      Files.writeString(directory.resolve("shown.crt"), "half written");
      touch("shown.crt");
      reloader.reloadIfChanged();
      reloader.reloadIfChanged();
      assertEquals(
          certificate("node.crt"),
          reloader.keyManager().getCertificateChain(alias(reloader))[0],
          events::toString);
      assertEquals(1, events.size(), "the failure is reported once");
      install("renewed.crt", "shown.crt");
      install("renewed.key", "shown.key");
      reloader.reloadIfChanged();
      assertEquals(
          certificate("renewed.crt"),
          reloader.keyManager().getCertificateChain(alias(reloader))[0]);
    }
  }

  @Test
  void servesNewCertificateOnlyOnceItsKeyMatches() throws Exception {
    try (CertificateReloader reloader = open(null, List.of(), List.of())) {
      install("renewed.crt", "shown.crt");
      reloader.reloadIfChanged();
      assertEquals(
          certificate("node.crt"), reloader.keyManager().getCertificateChain(alias(reloader))[0]);
      install("renewed.key", "shown.key");
      reloader.reloadIfChanged();
      assertEquals(
          certificate("renewed.crt"),
          reloader.keyManager().getCertificateChain(alias(reloader))[0]);
      String mixed =
          directory.resolve("shown.key")
              + " does not match the certificate "
              + directory.resolve("shown.crt");
      assertEquals(List.of("kept: " + mixed, "renewed"), events);
    }
  }

  @Test
  void retriesFailedReloadAlthoughModificationTimesAreUnchanged() throws Exception {
    try (CertificateReloader reloader = open(null, List.of(), List.of())) {
      install("renewed.crt", "shown.crt");
      // A directory is unreadable even for root, who ignores permissions.
      Path key = directory.resolve("shown.key");
      Files.delete(key);
      reloader.reloadIfChanged();
      Files.createDirectory(key);
      touch("shown.key");
      reloader.reloadIfChanged();
      reloader.reloadIfChanged();
      FileTime time = Files.getLastModifiedTime(key);
      install("renewed.key", "shown.key");
      Files.setLastModifiedTime(key, time);
      reloader.reloadIfChanged();
      reloader.reloadIfChanged();
      assertEquals(
          certificate("renewed.crt"),
          reloader.keyManager().getCertificateChain(alias(reloader))[0]);
      String failure = "kept: cannot read " + key + ": ";
      assertEquals(
          List.of(failure + "no such file", failure + "Is a directory", "renewed"), events);
    }
  }

  @Test
  void reloadsFilesThatAreReplacedWithTheirTimesPreserved() throws Exception {
    try (CertificateReloader reloader = open(null, List.of(), List.of())) {
      modifiedMillis = 1_000;
      install("renewed.crt", "shown.crt");
      install("renewed.key", "shown.key");
      reloader.reloadIfChanged();
      assertEquals(List.of("renewed"), events);
    }
  }

  @Test
  void namesMissingPermissionAndItsRemedy() {
    assertEquals(
        "permission denied; make it readable for user " + System.getProperty("user.name"),
        TlsFile.describe(new AccessDeniedException("shown.key")));
  }

  @Test
  void trustsOnlyCertificatesSignedByTheCa() throws Exception {
    try (CertificateReloader reloader = open(null, List.of(), List.of())) {
      assertDoesNotThrow(() -> checkClient(reloader, "node.crt"));
      assertThrows(CertificateException.class, () -> checkClient(reloader, "untrusted.crt"));
      assertThrows(CertificateException.class, () -> checkServer(reloader, "untrusted.crt"));
    }
  }

  @Test
  void rejectsRevokedCertificateAfterCrlReload() throws Exception {
    install("empty.crl", "list.crl");
    try (CertificateReloader reloader = open("list.crl", List.of(), List.of())) {
      checkClient(reloader, "renewed.crt");
      install("revoked.crl", "list.crl");
      reloader.reloadIfChanged();
      checkClient(reloader, "node.crt");
      CertificateException rejected =
          assertThrows(CertificateException.class, () -> checkClient(reloader, "renewed.crt"));
      assertEquals("transport: certificate serial 1002 revoked", rejected.getMessage());
    }
  }

  @Test
  void pollingThreadAppliesARevocationWithinSeconds() throws Exception {
    install("empty.crl", "list.crl");
    try (CertificateReloader reloader = open("list.crl", List.of(), List.of())) {
      checkClient(reloader, "renewed.crt");
      install("revoked.crl", "list.crl");
      assertTrue(reloads.tryAcquire(10, TimeUnit.SECONDS));
      assertThrows(CertificateException.class, () -> checkClient(reloader, "renewed.crt"));
    }
  }

  @Test
  void enforcesAllowedCommonNames() throws Exception {
    try (CertificateReloader reloader = open(null, List.of("node-1", "node-9"), List.of())) {
      checkClient(reloader, "node.crt");
      checkServer(reloader, "node.crt");
      for (CertificateException rejected :
          List.of(
              assertThrows(CertificateException.class, () -> checkClient(reloader, "renewed.crt")),
              assertThrows(
                  CertificateException.class, () -> checkServer(reloader, "renewed.crt")))) {
        assertEquals(AUTH_FAILED_MESSAGE, rejected.getMessage());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "node.example.com, true",
    "NODE.example.com, true",
    "a.wild.example.com, true",
    "a.b.wild.example.com, false",
    "wild.example.com, false",
    "127.0.0.1, true",
    "0:0:0:0:0:0:0:1, true",
    "127.0.0.2, false",
    "node-1, false"
  })
  void matchesAllowedHostnamesAgainstSans(String host, boolean allowed) throws Exception {
    try (CertificateReloader reloader = open(null, List.of(), List.of("other.example.com", host))) {
      if (allowed) {
        checkClient(reloader, "node.crt");
        return;
      }
      assertEquals(
          AUTH_FAILED_MESSAGE,
          assertThrows(CertificateException.class, () -> checkClient(reloader, "node.crt"))
              .getMessage());
    }
  }

  private CertificateReloader open(@Nullable String crlFile, List<String> names, List<String> hosts)
      throws IOException {
    return new CertificateReloader(
        "certificates-test",
        new TlsInfo(
            directory.resolve("shown.crt"),
            directory.resolve("shown.key"),
            null,
            null,
            directory.resolve("ca.crt"),
            true,
            false,
            crlFile == null ? null : directory.resolve(crlFile),
            names,
            hosts,
            false,
            null),
        new CertificateReloader.Listener() {
          @Override
          public void onReloaded() {
            events.add("renewed");
            reloads.release();
          }

          @Override
          public void onReloadFailed(String reason) {
            events.add("kept: " + reason);
          }
        });
  }

  private static void checkClient(CertificateReloader reloader, String name) throws Exception {
    reloader.trustManager().checkClientTrusted(new X509Certificate[] {certificate(name)}, "EC");
  }

  private static void checkServer(CertificateReloader reloader, String name) throws Exception {
    reloader
        .trustManager()
        .checkServerTrusted(new X509Certificate[] {certificate(name)}, "ECDHE_ECDSA");
  }

  private static String alias(CertificateReloader reloader) throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    return reloader.keyManager().chooseEngineServerAlias("EC", null, engine);
  }

  private static X509Certificate certificate(String name) throws Exception {
    return CertificateFile.read(resource(name))[0];
  }

  private void install(String resource, String name) throws IOException {
    Files.copy(resource(resource), directory.resolve(name), StandardCopyOption.REPLACE_EXISTING);
    touch(name);
  }

  private void touch(String name) throws IOException {
    modifiedMillis += 1_000;
    Files.setLastModifiedTime(directory.resolve(name), FileTime.fromMillis(modifiedMillis));
  }

  private static Path resource(String name) {
    return Path.of("src/test/resources/tls", name);
  }
}
