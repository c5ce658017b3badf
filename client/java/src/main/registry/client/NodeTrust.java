package registry.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies a node's TLS certificate. The JDK checks the chain, the validity and the server name
 * against the registry's CA alone. This class adds the revocation lists.
 */
final class NodeTrust extends X509ExtendedTrustManager {
  private static final String AUTHORITY_KEY_IDENTIFIER = "2.5.29.35";

  private final X509ExtendedTrustManager standard;
  private final List<X509CRL> revocationLists;

  NodeTrust(List<X509Certificate> authorities, List<X509CRL> revocationLists)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (X509Certificate authority : authorities) {
      store.setCertificateEntry("ca-" + store.size(), authority);
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    this.standard = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    this.revocationLists = revocationLists;
  }

  static List<X509CRL> readRevocationLists(Path file, List<X509Certificate> signers) {
    String text = PemFiles.text(file);
    List<byte[]> encodings =
        text.contains("-----BEGIN")
            ? PemFiles.sections(file, text, "X509 CRL")
            : Collections.singletonList(PemFiles.bytes(file));
    List<X509CRL> lists = new ArrayList<>();
    for (byte[] encoding : encodings) {
      X509CRL list;
      try {
        list =
            (X509CRL)
                CertificateFactory.getInstance("X.509")
                    .generateCRL(new ByteArrayInputStream(encoding));
      } catch (GeneralSecurityException damaged) {
        throw new SetupException(
            file + " is not a revocation list: " + damaged.getMessage(), damaged);
      }
      if (signers.stream().noneMatch(signer -> hasSigned(signer, list))) {
        throw new SetupException(
            String.format(
                "%s cannot be used: no trusted CA signed the revocation list of %s",
                file, list.getIssuerX500Principal()));
      }
      lists.add(list);
    }
    return lists;
  }

  private static boolean hasSigned(X509Certificate signer, X509CRL list) {
    try {
      list.verify(signer.getPublicKey());
      return signer.getSubjectX500Principal().equals(list.getIssuerX500Principal());
    } catch (GeneralSecurityException mismatch) {
      return false;
    }
  }

  /** Joins revocation lists, and drops a list only if its CA has issued a later edition. */
  static List<X509CRL> newestEditions(List<X509CRL> some, List<X509CRL> others) {
    List<X509CRL> all =
        Stream.concat(some.stream(), others.stream()).distinct().collect(Collectors.toList());
    return all.stream()
        .filter(list -> all.stream().noneMatch(it -> supersedes(it, list)))
        .collect(Collectors.toList());
  }

  private static boolean supersedes(X509CRL later, X509CRL earlier) {
    return later.getIssuerX500Principal().equals(earlier.getIssuerX500Principal())
        && Arrays.equals(
            later.getExtensionValue(AUTHORITY_KEY_IDENTIFIER),
            earlier.getExtensionValue(AUTHORITY_KEY_IDENTIFIER))
        && later.getThisUpdate().after(earlier.getThisUpdate());
  }

  private void checkRevocation(X509Certificate[] chain) throws CertificateException {
    // A node need not send an issuing CA that is in the CA file, but that CA can be revoked too.
    List<X509Certificate> certificates = new ArrayList<>(Arrays.asList(chain));
    for (X509Certificate authority : getAcceptedIssuers()) {
      if (authority
          .getSubjectX500Principal()
          .equals(chain[chain.length - 1].getIssuerX500Principal())) {
        certificates.add(authority);
      }
    }
    for (X509Certificate certificate : certificates) {
      if (revocationLists.stream().anyMatch(list -> list.isRevoked(certificate))) {
        throw new CertificateException(
            "the certificate of "
                + certificate.getSubjectX500Principal()
                + " is revoked: tell the registry's operators");
      }
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    standard.checkServerTrusted(chain, type, engine);
    checkRevocation(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    standard.checkServerTrusted(chain, type, socket);
    checkRevocation(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("this gRPC transport does not allow checking the server name");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("a client accepts no connections");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return standard.getAcceptedIssuers();
  }
}
