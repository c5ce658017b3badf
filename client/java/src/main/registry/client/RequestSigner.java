package registry.client;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.ProviderException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.SignatureException;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.NamedParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;

/**
 * Signs binding requests with an Ed25519 key. Pass it to {@link Identity#signingWith}. Nodes accept
 * the key only after two officers have registered it.
 */
public final class RequestSigner {
  /** The operation number of a chunk of trades, whose signature is inside the message. */
  static final int SUBMIT_TRADES = 19;

  /** The operation numbers of the calls whose signature is a header. */
  static final Map<String, Integer> OPERATIONS =
      Map.of(
          "registry.v1.SettlementService/SubmitManifest", 20,
          "registry.v1.ControlService/Approve", 41,
          "registry.v1.PledgeService/AcceptPledge", 51,
          "registry.v1.PledgeService/ReleasePledge", 54,
          "registry.v1.PledgeService/AcceptSubstitution", 56,
          "registry.v1.PledgeService/DeclareDefault", 58,
          "registry.v1.PledgeService/ReleaseWholePledge", 63,
          "registry.v1.PledgeService/ReleasePartOfPledge", 64,
          "registry.v1.PledgeService/CorrectClaim", 65,
          "registry.v1.EmissionsService/DeclareEmissions", 160);

  private static final String ALGORITHM = "Ed25519";
  private static final int PUBLIC_KEY_BYTES = 32;

  private final PrivateKey privateKey;
  private final PublicKey publicKey;

  /** The provider that signs, or null to let Java choose a provider that accepts the key. */
  private final Provider provider;

  private RequestSigner(KeyPair keys, Provider provider) {
    this.privateKey = Objects.requireNonNull(keys.getPrivate());
    this.provider = provider;
    try {
      this.publicKey =
          KeyFactory.getInstance(ALGORITHM)
              .generatePublic(new X509EncodedKeySpec(keys.getPublic().getEncoded()));
    } catch (GeneralSecurityException other) {
      throw new SetupException("the public signing key is not an Ed25519 key", other);
    }
  }

  /** Signs with the first installed security provider that accepts the private key. */
  public static RequestSigner of(KeyPair keys) {
    return new RequestSigner(keys, null);
  }

  /**
   * Signs through a security provider, such as that of a hardware module. The private key's bytes
   * are never read. The provider must offer the signature algorithm {@code Ed25519}.
   */
  public static RequestSigner of(KeyPair keys, Provider provider) {
    return new RequestSigner(keys, Objects.requireNonNull(provider));
  }

  /**
   * Signs with the first key of a PEM file.
   *
   * @throws SetupException unless that key is an unencrypted Ed25519 key
   */
  public static RequestSigner fromFile(Path file) {
    String text = PemFiles.text(file);
    if (text.split("-----BEGIN", 2)[0].contains("pkcs11-key-")) {
      throw new SetupException(
          file
              + " refers to a hardware module: use Identity.fromFiles, and pass the module's keys "
              + "to RequestSigner.of");
    }
    byte[] encoded = PemFiles.sections(file, text, "PRIVATE KEY").get(0);
    try {
      PrivateKey key =
          KeyFactory.getInstance(ALGORITHM).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      return of(pairOfSeed(((EdECPrivateKey) key).getBytes().orElseThrow()));
    } catch (GeneralSecurityException other) {
      throw new SetupException(file + " is not an Ed25519 private key", other);
    }
  }

  /** Java derives a public key only while it generates a pair, so the seed poses as randomness. */
  private static KeyPair pairOfSeed(byte[] seed) throws GeneralSecurityException {
    SecureRandom source =
        new SecureRandom() {
          private static final long serialVersionUID = 1L;

          @Override
          public void nextBytes(byte[] bytes) {
            System.arraycopy(seed, 0, bytes, 0, bytes.length);
          }
        };
    KeyPairGenerator generator = KeyPairGenerator.getInstance(ALGORITHM, "SunEC");
    generator.initialize(NamedParameterSpec.ED25519, source);
    return generator.generateKeyPair();
  }

  /** Returns the public key as the 64 hexadecimal digits under which officers register it. */
  public String publicKey() {
    return HexFormat.of().formatHex(publicKeyBytes());
  }

  private byte[] publicKeyBytes() {
    byte[] encoded = publicKey.getEncoded();
    return Arrays.copyOfRange(encoded, encoded.length - PUBLIC_KEY_BYTES, encoded.length);
  }

  /** Returns the public key followed by the signature. */
  byte[] sign(String clusterId, int operation, byte[] request) {
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    message.writeBytes(
        ("twin-city-registry/request/v1\n" + clusterId + "\n").getBytes(StandardCharsets.UTF_8));
    message.writeBytes(new Digest().int32(operation).bytes(request).finish().toByteArray());
    try {
      ByteArrayOutputStream signed = new ByteArrayOutputStream();
      signed.writeBytes(publicKeyBytes());
      signed.writeBytes(signAndCheck(message.toByteArray()));
      return signed.toByteArray();
    } catch (GeneralSecurityException | ProviderException error) {
      throw new SetupException(
          "the request was not sent, because it could not be signed: " + error.getMessage(), error);
    }
  }

  private byte[] signAndCheck(byte[] message) throws GeneralSecurityException {
    Signature signing =
        provider == null
            ? Signature.getInstance(ALGORITHM)
            : Signature.getInstance(ALGORITHM, provider);
    signing.initSign(privateKey);
    signing.update(message);
    byte[] signature = signing.sign();
    Signature checking = Signature.getInstance(ALGORITHM);
    checking.initVerify(publicKey);
    checking.update(message);
    if (!checking.verify(signature)) {
      throw new SignatureException("the private key does not belong to the public key");
    }
    return signature;
  }
}
