// Hashes and signatures. The browser's own cryptography has no Ed25519 before Chromium 137.
import { ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, equalBytes } from '@noble/curves/utils.js';
import { sha256, sha512 } from '@noble/hashes/sha2.js';
import { bytesToHex, concatBytes, utf8ToBytes } from '@noble/hashes/utils.js';

export { bytesToHex as hex, equalBytes, utf8ToBytes as utf8 };

const { Point } = ed25519;

/** Returns the SHA-256 hash of the parts, joined together. @param {Uint8Array[]} parts */
export const hash = (...parts) => sha256(concatBytes(...parts));

/** Returns the hash by which `journal policy hash` identifies a policy. @param {string} policy */
export const fingerprint = (policy) => bytesToHex(hash(utf8ToBytes(policy)));

/** @param {Uint8Array} key @returns the key's point, or `undefined` if the key is not on the curve */
function decodeKey(key) {
  try {
    return Point.fromBytes(key, true);
  } catch {
    return undefined;
  }
}

/**
 * Checks an Ed25519 signature exactly as `ring` does for registryctl. The scalar S must be reduced, and the bytes of R
 * must equal the encoding of S·B − k·A. The library's own `verify` multiplies by the cofactor, so it would accept some
 * signatures that registryctl refuses.
 * @param {Uint8Array} key
 * @param {Uint8Array} message
 * @param {Uint8Array} signature
 */
export function verifies(key, message, signature) {
  if (signature.length !== 64) return false;
  const [a, r, s] = [decodeKey(key), signature.subarray(0, 32), bytesToNumberLE(signature.subarray(32))];
  if (!a || s >= Point.Fn.ORDER) return false;
  const k = bytesToNumberLE(sha512(concatBytes(r, key, message))) % Point.Fn.ORDER;
  return equalBytes(Point.BASE.multiplyUnsafe(s).subtract(a.multiplyUnsafe(k)).toBytes(), r);
}
