package io.tidemark.it.security.tls;

import static io.tidemark.it.security.tls.Expected.ACCEPTED;
import static io.tidemark.it.security.tls.Expected.REJECTED;
import static io.tidemark.it.security.tls.Expected.REJECTED_BY_PKIX_ONLY;
import static io.tidemark.it.security.tls.Expected.REJECTED_ON_PEER_PORT;
import static io.tidemark.it.security.tls.TestCertificate.ca;
import static io.tidemark.it.security.tls.TestCertificate.dns;
import static io.tidemark.it.security.tls.TestCertificate.generateKeys;
import static io.tidemark.it.security.tls.TestCertificate.ip;
import static io.tidemark.it.security.tls.TestCertificate.leaf;
import static org.bouncycastle.asn1.x509.KeyPurposeId.anyExtendedKeyUsage;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import io.tidemark.it.security.tls.TestCertificate.Builder;
import java.math.BigInteger;
import java.security.KeyPair;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLDistPoint;
import org.bouncycastle.asn1.x509.CertificatePolicies;
import org.bouncycastle.asn1.x509.DistributionPoint;
import org.bouncycastle.asn1.x509.DistributionPointName;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.bouncycastle.asn1.x509.PolicyInformation;

/**
 * Certificate chains with the result that Go's {@code crypto/x509} gives them. All rows share one
 * CA bundle and one CRL, and a rejected row breaks exactly one rule.
 */
final class CertificateTable {
  /** A client that connects to a member. */
  record ClientRow(String name, Expected expected, TlsEndpoint client) {}

  /** A peer that a member dials by {@code host}. */
  record PeerRow(String name, Expected expected, String host, TlsEndpoint server) {}

  private static final ASN1ObjectIdentifier UNKNOWN_OID = new ASN1ObjectIdentifier("1.2.3.4");
  private static final GeneralName DIRECTORY =
      new GeneralName(GeneralName.directoryName, "O=other");
  private static final int ENCIPHERMENT = KeyUsage.keyEncipherment | KeyUsage.dataEncipherment;

  final List<TestCertificate> bundle = new ArrayList<>();
  final List<TestCertificate> revoked = new ArrayList<>();
  final List<ClientRow> clients = new ArrayList<>();
  final List<PeerRow> peers = new ArrayList<>();
  final TestCertificate root = trusted(ca());

  private final KeyPair rsaKeys = generateKeys("RSA", 2048);

  CertificateTable() {
    addPaths();
    addCrossSigning();
    addValidity();
    addSignatureAlgorithms();
    addKeys();
    addBasicConstraints();
    addUsages();
    addDnsConstraints();
    addOtherConstraints();
    addExtensions();
    addRevocations();
    addPeers();
  }

  private void addPaths() {
    row("valid leaf", ACCEPTED, leaf());
    row("no certificate", REJECTED);
    TlsEndpoint valid = TlsEndpoint.presenting(leaf().issuedBy(root));
    clients.add(new ClientRow("SNI of another host", ACCEPTED, valid.withSni("other.test")));
    clients.add(new ClientRow("SNI with an underscore", ACCEPTED, valid.withSni("etcd_1")));
    row("unknown CA", REJECTED, leaf().issuedBy(ca().selfSigned()));
    TestCertificate impostor = ca().subject(root.subject().toString()).selfSigned();
    row("name of a trusted CA, other key", REJECTED, leaf().issuedBy(impostor), impostor);
    TestCertificate renamed = ca().keys(root.keys()).selfSigned();
    row("key of a trusted CA, other name", REJECTED, leaf().issuedBy(renamed));
    TestCertificate upper =
        ca().keys(trusted(ca().subject("CN=abc")).keys()).subject("CN=ABC").selfSigned();
    row("issuer name in another case", REJECTED, leaf().issuedBy(upper));
    TestCertificate first = ca().issuedBy(root);
    TestCertificate second = ca().issuedBy(first);
    TestCertificate leaf = leaf().issuedBy(second);
    row("two intermediates", ACCEPTED, leaf, second, first);
    row("intermediates out of order", ACCEPTED, leaf, root, first, second);
    row("unrelated extra certificate", ACCEPTED, leaf, ca().expired().selfSigned(), second, first);
    row("missing intermediate", REJECTED, leaf, second);
    TestCertificate anchor = ca().issuedBy(ca().selfSigned());
    TestCertificate pinned = leaf().issuedBy(ca().selfSigned());
    bundle.addAll(List.of(anchor, pinned));
    row("intermediate in the bundle without its root", ACCEPTED, leaf().issuedBy(anchor));
    row("leaf in the bundle without its CA", ACCEPTED, pinned);
    row("self-signed leaf in the bundle", ACCEPTED, trusted(leaf()));
    row("self-signed leaf", REJECTED, leaf().selfSigned());
    TestCertificate one = ca().selfSigned();
    TestCertificate other = ca().issuedBy(one);
    row("cycle of CAs", REJECTED, leaf().issuedBy(other), other, ca().sameAs(one).issuedBy(other));
    row("no alternative names", ACCEPTED, leaf().onlyNames());
    row("address of another host", REJECTED_ON_PEER_PORT, leaf().onlyNames(ip("10.0.0.1")));
  }

  private void addCrossSigning() {
    TestCertificate untrusted = ca().selfSigned();
    TestCertificate leaf = leaf().issuedBy(untrusted);
    TestCertificate cross = ca().sameAs(untrusted).issuedBy(root);
    row("cross-signed root", ACCEPTED, leaf, untrusted, cross);
    TestCertificate viaExpired = ca().sameAs(untrusted).issuedBy(trusted(ca().expired()));
    row("cross-signed by an expired root", REJECTED, leaf, viaExpired);
    row("cross-signed by an expired and a valid root", ACCEPTED, leaf, viaExpired, cross);
    TestCertificate constrained = withDirectoryConstraint(ca().sameAs(untrusted)).issuedBy(root);
    row("second path after one that only PKIX rejects", ACCEPTED, leaf, constrained, cross);
    TestCertificate limited = trusted(ca().pathLength(0));
    TestCertificate rekeyed = ca().subject(limited.subject().toString()).issuedBy(limited);
    row("self-issued CA below path length 0", REJECTED, leaf().issuedBy(rekeyed), rekeyed);
    AuthorityKeyIdentifier formerRoot =
        new AuthorityKeyIdentifier(
            new GeneralNames(new GeneralName(root.subject())), BigInteger.valueOf(Long.MAX_VALUE));
    row(
        "serial number of the root before its renewal",
        ACCEPTED,
        leaf().extension(Extension.authorityKeyIdentifier, false, formerRoot));
    TestCertificate policyCa =
        ca().extension(Extension.authorityKeyIdentifier, false, formerRoot)
            .critical(Extension.policyConstraints, new PolicyConstraints(BigInteger.TEN, null))
            .issuedBy(root);
    row(
        "serial number of the root before its renewal, with policy constraints",
        REJECTED_BY_PKIX_ONLY,
        leaf().issuedBy(policyCa),
        policyCa);
    TestCertificate[] clique = new TestCertificate[8];
    Arrays.setAll(clique, i -> i == 0 ? leaf : ca().sameAs(untrusted).selfSigned());
    row("seven CAs that all sign each other", REJECTED, clique);
  }

  private void addValidity() {
    row("expired leaf", REJECTED, leaf().expired());
    row("leaf not yet valid", REJECTED, leaf().notYetValid());
    row("expired leaf in the bundle", REJECTED, trusted(leaf().expired()));
    underEachCa("expired", REJECTED, ca().expired(), leaf());
    underEachCa("not yet valid", REJECTED, ca().notYetValid(), leaf());
    TestCertificate expiredRoot = trusted(ca().expired());
    trusted(ca().sameAs(expiredRoot));
    row("expired root and its renewal", ACCEPTED, leaf().issuedBy(expiredRoot));
    TestCertificate expired = ca().expired().issuedBy(root);
    TestCertificate renewed = ca().sameAs(expired).issuedBy(root);
    row(
        "expired intermediate and its renewal",
        ACCEPTED,
        leaf().issuedBy(expired),
        expired,
        renewed);
    row("negative serial number", REJECTED, leaf().negativeSerial());
  }

  private void addSignatureAlgorithms() {
    TestCertificate rsa = trusted(ca().keys(rsaKeys));
    for (String name : List.of("SHA256withRSA", "SHA512withRSA", "SHA384withRSAandMGF1")) {
      row(name, ACCEPTED, leaf().signedWith(name).issuedBy(rsa));
    }
    for (String name :
        List.of("MD5withRSA", "SHA1withRSA", "SHA224withRSA", "SHA1withRSAandMGF1")) {
      row(name, REJECTED, leaf().signedWith(name).issuedBy(rsa));
    }
    row("SHA384withECDSA", ACCEPTED, leaf().signedWith("SHA384withECDSA"));
    row("SHA1withECDSA", REJECTED, leaf().signedWith("SHA1withECDSA"));
    row("SHA3-256withECDSA", REJECTED, leaf().signedWith("SHA3-256withECDSA"));
    underRoot("signed with SHA-1", ACCEPTED, ca().signedWith("SHA1withECDSA"), leaf());
    underIntermediate("signed with SHA-1", REJECTED, ca().signedWith("SHA1withECDSA"), leaf());
  }

  private void addKeys() {
    KeyPair ed25519 = generateKeys("Ed25519", 255);
    KeyPair ed448 = generateKeys("Ed448", 448);
    KeyPair rsa512 = generateKeys("RSA", 512);
    row("RSA 2048", ACCEPTED, leaf().keys(rsaKeys));
    row("RSA 1024", ACCEPTED, leaf().keys(generateKeys("RSA", 1024)));
    row("RSA 512", REJECTED, leaf().keys(rsa512));
    row("RSASSA-PSS key", REJECTED, leaf().keys(generateKeys("RSASSA-PSS", 1024)));
    row("P-384", ACCEPTED, leaf().keys(generateKeys("EC", 384)));
    row("P-521", ACCEPTED, leaf().keys(generateKeys("EC", 521)));
    row("Ed25519", ACCEPTED, leaf().keys(ed25519));
    row("Ed448", REJECTED, leaf().keys(ed448));
    underIntermediate("with RSA 512", REJECTED, ca().keys(rsa512), leaf());
    underIntermediate("with Ed25519", ACCEPTED, ca().keys(ed25519), leaf().signedWith("Ed25519"));
    underIntermediate("with Ed448", REJECTED, ca().keys(ed448), leaf().signedWith("Ed448"));
  }

  private void addBasicConstraints() {
    underEachCa("without basic constraints", REJECTED, leaf(), leaf());
    Builder notCa = ca().critical(Extension.basicConstraints, new BasicConstraints(false));
    underEachCa("with CA:FALSE", REJECTED, notCa, leaf());
    underEachCa("with path length 0", ACCEPTED, ca().pathLength(0), leaf());
    for (int length = 0; length <= 1; length++) {
      Expected expected = length == 0 ? REJECTED : ACCEPTED;
      TestCertificate below = ca().issuedBy(trusted(ca().pathLength(length)));
      row("intermediate below path length " + length, expected, leaf().issuedBy(below), below);
    }
    row("CA as a leaf", ACCEPTED, ca());
    row("version 1 leaf", ACCEPTED, leaf().version1());
    underRoot("of version 1", ACCEPTED, ca().version1(), leaf());
    underIntermediate("of version 1", REJECTED, ca().version1(), leaf());
  }

  private void addUsages() {
    row("leaf for encipherment only", ACCEPTED, leaf().keys(rsaKeys).keyUsage(ENCIPHERMENT));
    underEachCa("with keyCertSign", ACCEPTED, ca().keyUsage(KeyUsage.keyCertSign), leaf());
    underEachCa("without keyCertSign", REJECTED, ca().keyUsage(KeyUsage.digitalSignature), leaf());
    row("leaf for clientAuth", ACCEPTED, leaf().extendedKeyUsage(id_kp_clientAuth));
    row("leaf for any usage", ACCEPTED, leaf().extendedKeyUsage(anyExtendedKeyUsage));
    row("leaf for serverAuth", REJECTED, leaf().extendedKeyUsage(id_kp_serverAuth));
    underEachCa("for clientAuth", ACCEPTED, ca().extendedKeyUsage(id_kp_clientAuth), leaf());
    Builder client = leaf().extendedKeyUsage(id_kp_clientAuth);
    underEachCa("for serverAuth", REJECTED, ca().extendedKeyUsage(id_kp_serverAuth), client);
    NetscapeCertType server = new NetscapeCertType(NetscapeCertType.sslServer);
    row(
        "Netscape type server",
        ACCEPTED,
        leaf().extension(MiscObjectIdentifiers.netscapeCertType, false, server));
  }

  private void addDnsConstraints() {
    Builder permits = ca().permits(dns("a.test"));
    underEachCa(
        "permits the name", ACCEPTED, permits, leaf().names(dns("a.test"), dns("x.A.test")));
    underEachCa(
        "permits one of two names", REJECTED, permits, leaf().names(dns("a.test"), dns("b.test")));
    underEachCa("permits a suffix of the label", REJECTED, permits, leaf().names(dns("xa.test")));
    underEachCa("does not constrain the CN", ACCEPTED, permits, leaf().subject("CN=b.test"));
    underEachCa("does not constrain a user name", ACCEPTED, permits, leaf().subject("CN=alice"));
    underEachCa(
        "constrains the address of a user",
        REJECTED,
        ca().critical(
                Extension.nameConstraints,
                new NameConstraints(
                    Builder.subtree(dns("a.test")), Builder.subtree(ip("127.0.0.0/30")))),
        leaf().subject("CN=alice"));
    underEachCa(
        "is constrained, and its user has expired",
        REJECTED,
        permits,
        leaf().subject("CN=alice").expired());
    underEachCa(
        "permits the name of a user",
        ACCEPTED,
        permits,
        leaf().subject("CN=alice").names(dns("a.test")));
    underEachCa(
        "permits a name with an underscore", ACCEPTED, permits, leaf().names(dns("etcd_1.a.test")));
    underEachCa("cannot match a URN", REJECTED, permits, leaf().names(uri("urn:uuid:1234")));
    TestCertificate upper = permits.issuedBy(root);
    TestCertificate issuing = ca().subject("CN=issuing-ca").issuedBy(upper);
    row(
        "permitted name below an issuing CA",
        ACCEPTED,
        leaf().names(dns("a.test")).issuedBy(issuing),
        issuing,
        upper);
    row(
        "user below an issuing CA",
        ACCEPTED,
        leaf().subject("CN=alice").issuedBy(issuing),
        issuing,
        upper);
    row(
        "other name below an issuing CA",
        REJECTED,
        leaf().names(dns("b.test")).issuedBy(issuing),
        issuing,
        upper);
    TestCertificate listed = ca().permits(dns("a.test")).issuedBy(root);
    bundle.add(listed);
    row(
        "user of a constrained intermediate in the bundle",
        ACCEPTED,
        leaf().subject("CN=alice").issuedBy(listed),
        listed);
    underEachCa("permits the wildcard", ACCEPTED, permits, leaf().names(dns("*.a.test")));
    TestCertificate named = ca().names(dns("b.test")).issuedBy(trusted(permits));
    row("intermediate's own name not permitted", REJECTED, leaf().issuedBy(named), named);
    TestCertificate wider = ca().permits(dns("b.test")).issuedBy(trusted(permits));
    row(
        "intermediate permits more than its root",
        REJECTED,
        leaf().names(dns("b.test")).issuedBy(wider),
        wider);
    Builder dotted = ca().permits(dns(".a.test"));
    underEachCa("permits subdomains", ACCEPTED, dotted, leaf().names(dns("x.a.test")));
    underEachCa("permits subdomains only", REJECTED, dotted, leaf().names(dns("a.test")));
    Builder excludes = ca().excludes(dns("x.a.test"));
    underEachCa("excludes the name", REJECTED, excludes, leaf().names(dns("y.X.a.test")));
    underEachCa("excludes another name", ACCEPTED, excludes, leaf().names(dns("y.a.test")));
    underEachCa("excludes part of the wildcard", REJECTED, excludes, leaf().names(dns("*.a.test")));
    underEachCa(
        "excludes the name without its dot", REJECTED, excludes, leaf().names(dns("x.a.test.")));
  }

  private void addOtherConstraints() {
    Builder loopback = ca().permits(ip("127.0.0.0/8"));
    underEachCa("permits the address", ACCEPTED, loopback, leaf());
    underEachCa("permits another network", REJECTED, loopback, leaf().names(ip("10.0.0.1")));
    underEachCa("permits IPv4 only", REJECTED, loopback, leaf().names(ip("::1")));
    underEachCa("excludes the address", REJECTED, ca().excludes(ip("127.0.0.0/30")), leaf());
    underEachCa("excludes another address", ACCEPTED, ca().excludes(ip("192.168.0.0/16")), leaf());
    underEachCa(
        "excludes IPv6 addresses", ACCEPTED, ca().excludes(ip("fd00:0:0:0:0:0:0:0/8")), leaf());
    underEachCa(
        "permits the mail domain",
        ACCEPTED,
        ca().permits(email("a.test")),
        leaf().names(email("u@a.test")));
    underEachCa(
        "excludes another mail domain",
        ACCEPTED,
        ca().excludes(email("b.test")),
        leaf().names(email("u@a.test")));
    underEachCa(
        "excludes another URI",
        ACCEPTED,
        ca().excludes(uri("b.test")),
        leaf().names(uri("spiffe://a.test/x")));
    Builder mailbox = ca().permits(email("u@a.test"));
    underEachCa("permits the mailbox", ACCEPTED, mailbox, leaf().names(email("u@A.test")));
    underEachCa("permits another mailbox", REJECTED, mailbox, leaf().names(email("U@a.test")));
    Builder domain = ca().permits(uri("a.test"));
    underEachCa("permits the URI", ACCEPTED, domain, leaf().names(uri("spiffe://a.test:1/x")));
    underEachCa(
        "permits another URI", REJECTED, domain, leaf().names(uri("spiffe://b.test/a.test")));
    underEachCa(
        "cannot match a URI with an address",
        REJECTED,
        ca().excludes(uri("a.test")),
        leaf().names(uri("https://10.0.0.1/")));
    underEachCa("with a critical directory constraint", REJECTED, ca().excludes(DIRECTORY), leaf());
    underGoRulesOnly(
        "with a non-critical directory constraint", withDirectoryConstraint(ca()), leaf());
    underGoRulesOnly(
        "permits a parent of the URI's host", domain, leaf().names(uri("spiffe://x.a.test/x")));
    underGoRulesOnly(
        "permits a parent of the mail domain",
        ca().permits(email("a.test")),
        leaf().names(email("u@x.a.test")));
  }

  /** Permits only subjects that no certificate of this table has. */
  private static Builder withDirectoryConstraint(Builder ca) {
    return ca.extension(
        Extension.nameConstraints, false, new NameConstraints(Builder.subtree(DIRECTORY), null));
  }

  private void addExtensions() {
    row("unknown extension", ACCEPTED, leaf().extension(UNKNOWN_OID, false, DERNull.INSTANCE));
    row("unknown critical extension", REJECTED, leaf().critical(UNKNOWN_OID, DERNull.INSTANCE));
    Builder unknown = ca().critical(UNKNOWN_OID, DERNull.INSTANCE);
    underEachCa("with an unknown critical extension", REJECTED, unknown, leaf());
    DistributionPointName url = new DistributionPointName(new GeneralNames(uri("http://a.test/")));
    CRLDistPoint crl =
        new CRLDistPoint(new DistributionPoint[] {new DistributionPoint(url, null, null)});
    row(
        "CRL distribution point",
        ACCEPTED,
        leaf().extension(Extension.cRLDistributionPoints, false, crl));
    row(
        "critical CRL distribution point",
        REJECTED_BY_PKIX_ONLY,
        leaf().critical(Extension.cRLDistributionPoints, crl));
    CertificatePolicies policy = new CertificatePolicies(new PolicyInformation(UNKNOWN_OID));
    Builder withPolicy = leaf().critical(Extension.certificatePolicies, policy);
    row("critical policy", ACCEPTED, withPolicy);
    Builder strict =
        ca().critical(Extension.certificatePolicies, policy)
            .critical(Extension.policyConstraints, new PolicyConstraints(BigInteger.ZERO, null));
    underIntermediate("requires the leaf's policy", ACCEPTED, strict, withPolicy);
    underIntermediate("requires a missing policy", REJECTED, strict, leaf());
  }

  private void addRevocations() {
    TestCertificate leaf = leaf().issuedBy(root);
    TestCertificate intermediate = ca().issuedBy(root);
    revoked.addAll(List.of(leaf, intermediate));
    row("revoked leaf", REJECTED, leaf);
    row("revoked intermediate", REJECTED, leaf().issuedBy(intermediate), intermediate);
  }

  private void addPeers() {
    peer("address", ACCEPTED, "127.0.0.1", leaf());
    peer("other address", REJECTED, "127.0.0.1", leaf().onlyNames(ip("10.0.0.1")));
    peer("address as a DNS name", REJECTED, "127.0.0.1", leaf().onlyNames(dns("127.0.0.1")));
    peer("name in another case", ACCEPTED, "a.test", leaf().names(dns("A.Test")));
    peer("other name", REJECTED, "a.test", leaf().names(dns("b.test")));
    peer("name in the CN only", REJECTED, "a.test", leaf().onlyNames().subject("CN=a.test"));
    peer("underscore", ACCEPTED, "etcd_1", leaf().names(dns("etcd_1")));
    peer("underscore in a domain", ACCEPTED, "etcd_1.a.test", leaf().names(dns("*.a.test")));
    peer("other name with an underscore", REJECTED, "etcd_1", leaf().names(dns("etcd_2")));
    peer("trailing dot", ACCEPTED, "a.test.", leaf().names(dns("a.test")));
    peer("wildcard", ACCEPTED, "x.a.test", leaf().names(dns("*.a.test")));
    peer("wildcard for two labels", REJECTED, "x.a.test", leaf().names(dns("*.test")));
    peer("wildcard for no label", REJECTED, "a.test", leaf().names(dns("*.a.test")));
    peer("wildcard for part of a label", REJECTED, "xy.a.test", leaf().names(dns("x*.a.test")));
    peer("encipherment only", ACCEPTED, "127.0.0.1", leaf().keys(rsaKeys).keyUsage(ENCIPHERMENT));
    peer("for serverAuth", ACCEPTED, "127.0.0.1", leaf().extendedKeyUsage(id_kp_serverAuth));
    peer("for clientAuth", REJECTED, "127.0.0.1", leaf().extendedKeyUsage(id_kp_clientAuth));
    peer("expired", REJECTED, "127.0.0.1", leaf().expired());
    TestCertificate untrusted = leaf().issuedBy(ca().selfSigned());
    peers.add(new PeerRow("unknown CA", REJECTED, "127.0.0.1", TlsEndpoint.presenting(untrusted)));
  }

  private static GeneralName email(String name) {
    return new GeneralName(GeneralName.rfc822Name, name);
  }

  private static GeneralName uri(String name) {
    return new GeneralName(GeneralName.uniformResourceIdentifier, name);
  }

  /** Self-signs a certificate and adds it to the bundle. */
  private TestCertificate trusted(Builder builder) {
    TestCertificate certificate = builder.selfSigned();
    bundle.add(certificate);
    return certificate;
  }

  private void underEachCa(String property, Expected expected, Builder ca, Builder leaf) {
    underRoot(property, expected, ca, leaf);
    underIntermediate(property, expected, ca, leaf);
  }

  /** Name constraints that the leaf meets by Go's rules only. PKIX ignores those of a root. */
  private void underGoRulesOnly(String property, Builder ca, Builder leaf) {
    underRoot(property, ACCEPTED, ca, leaf);
    underIntermediate(property, REJECTED_BY_PKIX_ONLY, ca, leaf);
  }

  private void underRoot(String property, Expected expected, Builder ca, Builder leaf) {
    row("root " + property, expected, leaf.issuedBy(trusted(distinct(ca))));
  }

  private void underIntermediate(String property, Expected expected, Builder ca, Builder leaf) {
    TestCertificate intermediate = distinct(ca).issuedBy(root);
    row("intermediate " + property, expected, leaf.issuedBy(intermediate), intermediate);
  }

  /**
   * Gives the CA a unique subject. Rows share builders, so the CA could otherwise appear in another
   * row's certification path.
   */
  private Builder distinct(Builder ca) {
    return ca.subject("CN=CA of row " + clients.size());
  }

  private void row(String name, Expected expected, Builder leaf) {
    row(name, expected, leaf.issuedBy(root));
  }

  private void row(String name, Expected expected, TestCertificate... chain) {
    clients.add(new ClientRow(name, expected, TlsEndpoint.presenting(chain)));
  }

  private void peer(String name, Expected expected, String host, Builder leaf) {
    peers.add(new PeerRow(name, expected, host, TlsEndpoint.presenting(leaf.issuedBy(root))));
  }
}
