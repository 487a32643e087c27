package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.PKIXReason;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Accepts a certificate chain only if the JDK's PKIX validator accepts a path from its leaf to a
 * root, and Go's {@code x509.Certificate.Verify} would not reject that path. The checks in this
 * class can only reject a path. They cover what the validator lets pass and etcd does not:
 *
 * <ul>
 *   <li>The validator treats a root as a name and a key, and ignores its validity, usages, critical
 *       extensions, path length and name constraints.
 *   <li>It ignores extended key usages, and accepts SHA-1, DSA and negative serial numbers.
 *   <li>It exempts self-issued CAs from path lengths and name constraints, and accepts a wildcard
 *       that covers an excluded name.
 * </ul>
 *
 * <p>A rule that the root needs is applied to the whole path, so that the error has Go's wording.
 * The JDK's trust manager and path builder are not used: they return one path, although a check
 * here may reject it and pass another, and they have no limit on signature checks. The trust
 * manager also rejects a leaf because of its key usage, and a host name because of an underscore.
 * Thread-safe; never blocks.
 */
final class CertificateVerifier {
  /** The extended key usage that a chain must allow. */
  enum Usage {
    SERVER_AUTH("1.3.6.1.5.5.7.3.1"),
    CLIENT_AUTH("1.3.6.1.5.5.7.3.2");

    private final String oid;

    Usage(String oid) {
      this.oid = oid;
    }
  }

  private static final String ANY_USAGE_OID = "2.5.29.37.0";
  private static final String SUBJECT_ALT_NAME_OID = "2.5.29.17";
  private static final String NAME_CONSTRAINTS_OID = "2.5.29.30";
  private static final String POLICY_CONSTRAINTS_OID = "2.5.29.36";
  private static final int KEY_CERT_SIGN = 5;
  private static final int MIN_RSA_BITS = 1024;

  /**
   * The largest RSA key accepted in any certificate that the remote side sends, as in Go's {@code
   * crypto/tls}.
   */
  private static final int MAX_PRESENTED_RSA_BITS = 8192;

  /** The limit of Go's {@code crypto/rsa}; the cost of a verification grows with the exponent. */
  private static final int MAX_RSA_EXPONENT_BITS = 31;

  /**
   * The most signatures verified per chain, as in Go. Bounds the work that an unauthenticated
   * client can cause with a crafted chain.
   */
  private static final int MAX_SIGNATURE_CHECKS = 100;

  private static final Set<String> UNDERSTOOD_EXTENSIONS =
      Set.of(
          "2.5.29.15", // keyUsage
          "2.5.29.19", // basicConstraints
          "2.5.29.31", // cRLDistributionPoints
          "2.5.29.32", // certificatePolicies
          "2.5.29.33", // policyMappings
          "2.5.29.37", // extKeyUsage
          "2.5.29.54", // inhibitAnyPolicy
          POLICY_CONSTRAINTS_OID);

  private static final Set<String> SIGNATURE_ALGORITHMS =
      Set.of(
          "SHA256withRSA",
          "SHA384withRSA",
          "SHA512withRSA",
          "SHA256withECDSA",
          "SHA384withECDSA",
          "SHA512withECDSA",
          "Ed25519");

  /** RSASSA-PSS is accepted only with a salt as long as the hash. */
  private static final Map<String, Integer> PSS_SALT_BYTES =
      Map.of("SHA-256", 32, "SHA-384", 48, "SHA-512", 64);

  private final List<X509Certificate> roots;

  CertificateVerifier(Collection<X509Certificate> roots) {
    this.roots = List.copyOf(roots);
  }

  /**
   * Verifies that a valid path leads from the first certificate to a root.
   *
   * @param presented the leaf, followed by candidate intermediates in any order
   * @throws CertificateException if there is no valid path; the message explains why the last
   *     candidate failed
   */
  void verify(X509Certificate[] presented, Usage usage) throws CertificateException {
    // Reject oversized keys first, because verifying a signature with one is expensive.
    for (X509Certificate certificate : presented) {
      if (certificate.getPublicKey() instanceof RSAPublicKey rsa
          && rsa.getModulus().bitLength() > MAX_PRESENTED_RSA_BITS) {
        throw failure("RSA key is larger than " + MAX_PRESENTED_RSA_BITS + " bits");
      }
    }
    PathSearch search = new PathSearch(List.of(presented).subList(1, presented.length), usage);
    if (!search.extend(List.of(), presented[0], roots.contains(presented[0]))) {
      throw failure(search.reason);
    }
  }

  /** Returns an exception whose message has Go's error prefix, which runbooks search for. */
  static CertificateException failure(String reason) {
    return new CertificateException("failed to verify certificate: x509: " + reason);
  }

  /** A depth-first search from the leaf towards the roots. Confined to the handshake thread. */
  private final class PathSearch {
    private final List<X509Certificate> intermediates;
    private final Usage usage;
    private int signatureChecks;
    private String reason = "certificate signed by unknown authority";

    PathSearch(List<X509Certificate> intermediates, Usage usage) {
      this.intermediates = intermediates;
      this.usage = usage;
    }

    /**
     * Returns whether {@code path}, which starts at the leaf, can be extended through {@code next}
     * to a root.
     */
    boolean extend(List<X509Certificate> path, X509Certificate next, boolean isRoot) {
      List<X509Certificate> longer = Stream.concat(path.stream(), Stream.of(next)).toList();
      try {
        checkCertificate(next, usage);
        if (!path.isEmpty()) {
          checkIssuer(next, isRoot, path);
        }
        if (isRoot) {
          return isValidPkixPath(path, next);
        }
        checkSignatureAlgorithm(next);
      } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
        return reject(e.getMessage(), next);
      }
      return roots.stream().anyMatch(ca -> hasSigned(ca, next) && extend(longer, ca, true))
          || intermediates.stream()
              .anyMatch(
                  ca -> !longer.contains(ca) && hasSigned(ca, next) && extend(longer, ca, false));
    }

    /**
     * The only place that accepts a path. The search gets here only along valid signatures of a
     * root, so a client without a certificate from that root cannot make the validator work. The
     * path is empty if the leaf is itself a root, which the JDK's trust manager accepts as well.
     */
    private boolean isValidPkixPath(List<X509Certificate> path, X509Certificate root) {
      try {
        PKIXParameters parameters = new PKIXParameters(Set.of(trustAnchor(path, root)));
        // As in etcd, the trust manager checks the configured CRL, and no other is fetched.
        parameters.setRevocationEnabled(false);
        parameters.setPolicyQualifiersRejected(false);
        CertPathValidator.getInstance("PKIX")
            .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
        return true;
      } catch (GeneralSecurityException | RuntimeException e) {
        // The validator throws unchecked exceptions for name constraints that it cannot compare.
        int index = -1;
        if (e instanceof CertPathValidatorException invalid) {
          index = invalid.getIndex();
          // The validator works from the root down, so it has accepted the CAs above that index.
          if (invalid.getReason() == PKIXReason.INVALID_NAME && namesNoHost(path, index)) {
            return isValidPkixPath(path.subList(0, index + 1), path.get(index + 1));
          }
        }
        return reject(
            "PKIX path validation failed: " + e.getMessage(), index < 0 ? root : path.get(index));
      }
    }

    private boolean reject(@Nullable String problem, X509Certificate certificate) {
      reason = problem + " (subject \"" + certificate.getSubjectX500Principal() + "\")";
      return false;
    }

    private boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
      // Compare the encoded names byte for byte, as Go does; X500Principal.equals would ignore case
      // and string types.
      if (!Arrays.equals(
              issuer.getSubjectX500Principal().getEncoded(),
              certificate.getIssuerX500Principal().getEncoded())
          || ++signatureChecks > MAX_SIGNATURE_CHECKS
          || !isSupported(issuer.getPublicKey())) {
        return false;
      }
      try {
        certificate.verify(issuer.getPublicKey());
        return true;
      } catch (GeneralSecurityException wrongKey) {
        return false;
      }
    }
  }

  /**
   * Checks the rules that apply to every certificate of a path, including the leaf and the root.
   */
  private static void checkCertificate(X509Certificate certificate, Usage usage)
      throws CertificateException {
    Instant now = Instant.now();
    Instant notBefore = certificate.getNotBefore().toInstant();
    Instant notAfter = certificate.getNotAfter().toInstant();
    require(
        !now.isBefore(notBefore) && !now.isAfter(notAfter),
        "certificate has expired or is not yet valid: valid from " + notBefore + " to " + notAfter);
    require(certificate.getSerialNumber().signum() >= 0, "negative serial number");
    require(
        isSupported(certificate.getPublicKey()),
        "unsupported key; use ECDSA, Ed25519, or RSA with at least 1024 bits and an odd exponent"
            + " below 2^31");
    for (String oid :
        Objects.requireNonNullElse(certificate.getCriticalExtensionOIDs(), Set.<String>of())) {
      require(isUnderstood(certificate, oid), "unhandled critical extension " + oid);
    }
    List<String> usages = certificate.getExtendedKeyUsage();
    require(
        usages == null || usages.contains(usage.oid) || usages.contains(ANY_USAGE_OID),
        "certificate specifies an incompatible key usage: extended key usage lacks " + usage);
  }

  private static boolean isUnderstood(X509Certificate certificate, String oid) {
    return switch (oid) {
      case SUBJECT_ALT_NAME_OID -> !CertificateName.subjectAltNames(certificate).isEmpty();
      case NAME_CONSTRAINTS_OID ->
          nameConstraints(certificate).allMatch(CertificateName::isSupported);
      default -> UNDERSTOOD_EXTENSIONS.contains(oid);
    };
  }

  /** Checks that {@code ca} may issue the certificates in {@code path}. */
  private static void checkIssuer(X509Certificate ca, boolean isRoot, List<X509Certificate> path)
      throws CertificateException {
    // A version 1 certificate has no extensions, so it counts as a CA only if it is a trusted root.
    int maxIntermediates =
        isRoot && ca.getVersion() < 3 ? Integer.MAX_VALUE : ca.getBasicConstraints();
    boolean[] keyUsage = ca.getKeyUsage();
    require(
        maxIntermediates >= 0 && (keyUsage == null || keyUsage[KEY_CERT_SIGN]),
        "certificate is not authorized to sign other certificates: needs CA:TRUE and keyCertSign");
    require(
        path.size() - 1 <= maxIntermediates, "too many intermediates for path length constraint");
    if (ca.getExtensionValue(NAME_CONSTRAINTS_OID) == null) {
      return;
    }
    List<CertificateName> permitted = CertificateName.subtrees(ca, true);
    List<CertificateName> excluded = CertificateName.subtrees(ca, false);
    for (X509Certificate certificate : path) {
      for (CertificateName name : CertificateName.subjectAltNames(certificate)) {
        name.checkUriHost();
        List<CertificateName> applicable = permitted.stream().filter(name::hasSameType).toList();
        require(
            (applicable.isEmpty() || applicable.stream().anyMatch(name::isWithin))
                && excluded.stream().filter(name::hasSameType).noneMatch(name::overlaps),
            "name \"" + name + "\" is outside the name constraints of its CA");
      }
    }
  }

  /**
   * Returns whether a certificate of the path has no DNS name, and the intermediate CAs constrain
   * only hosts. The validator then reads a common name such as {@code alice} or {@code issuing-ca}
   * as a host name, which Go does not. The rest of such a path is validated against that
   * certificate's issuer instead.
   */
  private static boolean namesNoHost(List<X509Certificate> path, int index) {
    return index >= 0
        && index < path.size() - 1
        && CertificateName.subjectAltNames(path.get(index)).stream()
            .noneMatch(CertificateName::isDnsName)
        && !hasPolicyConstraints(path)
        && path.stream()
            .flatMap(CertificateVerifier::nameConstraints)
            .allMatch(CertificateName::isHost);
  }

  private static Stream<CertificateName> nameConstraints(X509Certificate ca) {
    return Stream.of(true, false)
        .flatMap(permitted -> CertificateName.subtrees(ca, permitted).stream());
  }

  private static boolean hasPolicyConstraints(List<X509Certificate> path) {
    return path.stream().anyMatch(each -> each.getExtensionValue(POLICY_CONSTRAINTS_OID) != null);
  }

  /**
   * Returns the root as a name and a key. Given its certificate, the validator also compares the
   * authority key identifier, which Go does not and which a renewed root can fail. Only paths with
   * policy constraints are held to that.
   */
  private static TrustAnchor trustAnchor(List<X509Certificate> path, X509Certificate root) {
    return hasPolicyConstraints(path)
        ? new TrustAnchor(root, null)
        : new TrustAnchor(root.getSubjectX500Principal(), root.getPublicKey(), null);
  }

  private static void checkSignatureAlgorithm(X509Certificate certificate)
      throws GeneralSecurityException, IOException {
    String algorithm = certificate.getSigAlgName();
    boolean accepted = SIGNATURE_ALGORITHMS.contains(algorithm);
    if (algorithm.equals("RSASSA-PSS") && certificate.getSigAlgParams() != null) {
      AlgorithmParameters parameters = AlgorithmParameters.getInstance(algorithm);
      parameters.init(certificate.getSigAlgParams());
      PSSParameterSpec pss = parameters.getParameterSpec(PSSParameterSpec.class);
      accepted =
          pss.getSaltLength() == PSS_SALT_BYTES.getOrDefault(pss.getDigestAlgorithm(), -1)
              && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
              && mask.getDigestAlgorithm().equals(pss.getDigestAlgorithm());
    }
    require(
        accepted,
        "insecure or unsupported signature algorithm "
            + algorithm
            + "; reissue it with SHA-256, from a CA with an ECDSA or RSA key");
  }

  private static boolean isSupported(PublicKey key) {
    if (key instanceof RSAPublicKey rsa) {
      return key.getAlgorithm().equals("RSA")
          && rsa.getModulus().bitLength() >= MIN_RSA_BITS
          && rsa.getPublicExponent().testBit(0)
          && rsa.getPublicExponent().bitLength() <= MAX_RSA_EXPONENT_BITS;
    }
    return key instanceof ECPublicKey
        || (key instanceof EdECPublicKey edwards
            && edwards.getParams().getName().equals("Ed25519"));
  }

  private static void require(boolean condition, String reason) throws CertificateException {
    if (!condition) {
      throw new CertificateException(reason);
    }
  }
}
