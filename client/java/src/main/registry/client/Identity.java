package registry.client;

import static java.util.Collections.emptyList;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.KeyManager;

/**
 * The caller's TLS certificate and key, the CA that it trusts, and optionally its signing key. An
 * identity is immutable. Every method throws {@link SetupException} for a file that it cannot use.
 */
public final class Identity {
  /** Adds the caller's TLS certificate and key to gRPC's credentials. */
  private interface KeySource {
    void addTo(TlsChannelCredentials.Builder credentials) throws IOException;
  }

  private final String description;
  private final List<X509Certificate> authorities;

  /** The caller's TLS certificate and its issuers. It is empty if a key manager has them. */
  private final List<X509Certificate> chain;

  private final KeySource key;
  private final List<X509CRL> revocationLists;
  private final RequestSigner signer;

  private Identity(
      String description,
      List<X509Certificate> authorities,
      List<X509Certificate> chain,
      KeySource key,
      List<X509CRL> revocationLists,
      RequestSigner signer) {
    this.description = description;
    this.authorities = authorities;
    this.chain = chain;
    this.key = key;
    this.revocationLists = revocationLists;
    this.signer = signer;
  }

  /**
   * Reads a user such as {@code bank-102} from a PKI folder. The folder has {@code client-ca.pem},
   * {@code users/bank-102.pem} and {@code users/bank-102.key}. If it also has {@code
   * users/bank-102.signing.key}, the identity signs its requests with that key.
   */
  public static Identity fromPki(Path folder, String user) {
    Path users = folder.resolve("users");
    Identity identity =
        fromFiles(
            folder.resolve("client-ca.pem"),
            users.resolve(user + ".pem"),
            users.resolve(user + ".key"));
    Path signingKey = users.resolve(user + ".signing.key");
    return Files.exists(signingKey)
        ? identity.signingWith(RequestSigner.fromFile(signingKey))
        : identity;
  }

  /**
   * Reads the CA certificates, the caller's TLS certificate and its PKCS #8 key from PEM files.
   *
   * <p>If the CA file's folder has a revocation list of the same name, such as {@code
   * client-ca.crl} for {@code client-ca.pem}, every identity refuses the nodes on that list.
   */
  public static Identity fromFiles(Path ca, Path certificate, Path privateKey) {
    List<byte[]> chain = PemFiles.sections(certificate, PemFiles.text(certificate), "CERTIFICATE");
    List<byte[]> keys = PemFiles.sections(privateKey, PemFiles.text(privateKey), "PRIVATE KEY");
    KeySource key =
        credentials ->
            credentials.keyManager(
                new ByteArrayInputStream(PemFiles.encode("CERTIFICATE", chain)),
                new ByteArrayInputStream(PemFiles.encode("PRIVATE KEY", keys.subList(0, 1))));
    String description = "CA certificate " + ca + " and TLS certificate " + certificate;
    return new Identity(
            description, authorities(ca), parse(certificate, chain), key, emptyList(), null)
        .checkingListBeside(ca);
  }

  /** Takes the caller's TLS certificate and key from key managers, for example of a key store. */
  public static Identity fromKeyManagers(Path ca, KeyManager... keyManagers) {
    KeyManager[] copy = keyManagers.clone();
    String description = "CA certificate " + ca + " and the program's key manager";
    return new Identity(
            description, authorities(ca), emptyList(), it -> it.keyManager(copy), emptyList(), null)
        .checkingListBeside(ca);
  }

  private Identity checkingListBeside(Path ca) {
    Path list = ca.resolveSibling(ca.getFileName().toString().replaceFirst("\\.[^.]*$", "") + ".crl");
    // A link to a missing file is an error, because somebody meant the list to be checked.
    return Files.exists(list, LinkOption.NOFOLLOW_LINKS) ? checkingRevocation(list) : this;
  }

  private static List<X509Certificate> authorities(Path ca) {
    return parse(ca, PemFiles.sections(ca, PemFiles.text(ca), "CERTIFICATE"));
  }

  private static List<X509Certificate> parse(Path file, List<byte[]> encodings) {
    List<X509Certificate> certificates = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (byte[] encoding : encodings) {
        certificates.add(
            (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(encoding)));
      }
    } catch (CertificateException damaged) {
      throw new SetupException(
          file + " has a damaged certificate: " + damaged.getMessage(), damaged);
    }
    return certificates;
  }

  /**
   * Returns an identity that signs its binding requests: acceptances, releases, declarations of
   * default, approvals, chunks of trades and manifests.
   */
  public Identity signingWith(RequestSigner requestSigner) {
    Objects.requireNonNull(requestSigner);
    return new Identity(description, authorities, chain, key, revocationLists, requestSigner);
  }

  /**
   * Returns an identity that refuses nodes whose TLS certificates are revoked. The file has
   * revocation lists in PEM or DER, which a trusted CA must have signed. It is read only once.
   */
  public Identity checkingRevocation(Path file) {
    List<X509Certificate> signers = new ArrayList<>(authorities);
    // The CA file may have only the root, while an intermediate CA signs the list.
    chain.stream().skip(1).forEach(signers::add);
    return withRevocationLists(NodeTrust.readRevocationLists(file, signers));
  }

  /** Keeps the revocation lists of an earlier identity in force. */
  Identity succeeding(Identity earlier) {
    return withRevocationLists(earlier.revocationLists);
  }

  private Identity withRevocationLists(List<X509CRL> added) {
    List<X509CRL> lists = NodeTrust.newestEditions(revocationLists, added);
    return new Identity(description, authorities, chain, key, lists, signer);
  }

  /** Returns the signer, or null if this identity does not sign. */
  RequestSigner signer() {
    return signer;
  }

  ChannelCredentials credentials() {
    try {
      TlsChannelCredentials.Builder credentials = TlsChannelCredentials.newBuilder();
      key.addTo(credentials);
      credentials.trustManager(new NodeTrust(authorities, revocationLists));
      TlsChannelCredentials built = (TlsChannelCredentials) credentials.build();
      return hasUnshadedNetty() ? JdkAlpn.whereNeeded(built) : built;
    } catch (IOException | GeneralSecurityException error) {
      throw new SetupException(description + " cannot be used: " + error.getMessage(), error);
    }
  }

  private static boolean hasUnshadedNetty() {
    return Identity.class.getResource("/io/grpc/netty/GrpcSslContexts.class") != null;
  }

  /** Explains why the caller's TLS certificate is not valid now, which a TLS error often hides. */
  Optional<String> validityProblem() {
    if (chain.isEmpty()) {
      return Optional.empty();
    }
    Instant start = chain.get(0).getNotBefore().toInstant();
    Instant end = chain.get(0).getNotAfter().toInstant();
    if (Instant.now().isAfter(end)) {
      return Optional.of("your TLS certificate expired at " + end + ", so have a new one issued");
    }
    return Instant.now().isBefore(start)
        ? Optional.of("your TLS certificate is valid only from " + start + ", so check the clock")
        : Optional.empty();
  }

  /** Names the identity's files, and never shows a key. */
  @Override
  public String toString() {
    return description;
  }
}
