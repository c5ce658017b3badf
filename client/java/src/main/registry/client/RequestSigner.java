package registry.client;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.ProviderException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.HashMap;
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
  static final Map<String, Integer> OPERATIONS = operations();

  private static final String ALGORITHM = "Ed25519";
  private static final int PUBLIC_KEY_BYTES = 32;
  private static final int SEED_BYTES = 32;
  private static final int CURVE_BITS = 255;

  /** In PKCS #8, these bytes precede the seed of an Ed25519 key (RFC 8410, section 7). */
  private static final byte[] SEED_PREFIX = {6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20};

  private static final String NO_PROVIDER =
      "this Java has no Ed25519: use Java 15 or later, or register Bouncy Castle's provider";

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
    } catch (NoSuchAlgorithmException missing) {
      throw new SetupException(NO_PROVIDER, missing);
    } catch (GeneralSecurityException other) {
      throw new SetupException("the public signing key is not an Ed25519 key", other);
    }
  }

  private static Map<String, Integer> operations() {
    Map<String, Integer> numbers = new HashMap<>();
    numbers.put("registry.v1.SettlementService/SubmitManifest", 20);
    numbers.put("registry.v1.ControlService/Approve", 41);
    numbers.put("registry.v1.PledgeService/AcceptPledge", 51);
    numbers.put("registry.v1.PledgeService/ReleasePledge", 54);
    numbers.put("registry.v1.PledgeService/AcceptSubstitution", 56);
    numbers.put("registry.v1.PledgeService/DeclareDefault", 58);
    numbers.put("registry.v1.PledgeService/ReleaseWholePledge", 63);
    numbers.put("registry.v1.PledgeService/ReleasePartOfPledge", 64);
    numbers.put("registry.v1.PledgeService/CorrectClaim", 65);
    numbers.put("registry.v1.PledgeService/AmendPledge", 66);
    numbers.put("registry.v1.PledgeService/DraftPledge", 68);
    numbers.put("registry.v1.EmissionsService/DeclareEmissions", 160);
    return Immutable.map(numbers);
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
    byte[] seed = seedOf(PemFiles.sections(file, text, "PRIVATE KEY").get(0));
    if (seed == null) {
      throw new SetupException(file + " is not an Ed25519 private key");
    }
    return of(pairOfSeed(seed));
  }

  /** Returns the seed of a key in PKCS #8, or null if the key is not an Ed25519 key. */
  private static byte[] seedOf(byte[] key) {
    for (int end = SEED_PREFIX.length; end + SEED_BYTES <= key.length; end++) {
      if (Arrays.equals(SEED_PREFIX, Arrays.copyOfRange(key, end - SEED_PREFIX.length, end))) {
        return Arrays.copyOfRange(key, end, end + SEED_BYTES);
      }
    }
    return null;
  }

  /** Java derives a public key only while it generates a pair, so the seed poses as randomness. */
  private static KeyPair pairOfSeed(byte[] seed) {
    SecureRandom source =
        new SecureRandom() {
          private static final long serialVersionUID = 1L;

          @Override
          public void nextBytes(byte[] bytes) {
            System.arraycopy(seed, 0, bytes, 0, bytes.length);
          }
        };
    // Other providers, such as a hardware module's, would ignore the seed and create a new key.
    for (String provider : Arrays.asList("SunEC", "BC")) {
      if (Security.getProvider(provider) != null
          && Security.getProvider(provider).getService("KeyPairGenerator", ALGORITHM) != null) {
        try {
          KeyPairGenerator generator = KeyPairGenerator.getInstance(ALGORITHM, provider);
          generator.initialize(CURVE_BITS, source);
          return generator.generateKeyPair();
        } catch (GeneralSecurityException error) {
          throw new SetupException(NO_PROVIDER, error);
        }
      }
    }
    throw new SetupException(NO_PROVIDER);
  }

  /** Returns the public key as the 64 hexadecimal digits under which officers register it. */
  public String publicKey() {
    return String.format("%064x", new BigInteger(1, publicKeyBytes()));
  }

  private byte[] publicKeyBytes() {
    byte[] encoded = publicKey.getEncoded();
    return Arrays.copyOfRange(encoded, encoded.length - PUBLIC_KEY_BYTES, encoded.length);
  }

  /** Returns the public key followed by the signature. */
  byte[] sign(String clusterId, int operation, byte[] request) {
    ByteString message =
        ByteString.copyFromUtf8("twin-city-registry/request/v1\n" + clusterId + "\n")
            .concat(new Digest().int32(operation).bytes(request).finish());
    try {
      ByteString signature = ByteString.copyFrom(signAndCheck(message.toByteArray()));
      return ByteString.copyFrom(publicKeyBytes()).concat(signature).toByteArray();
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
