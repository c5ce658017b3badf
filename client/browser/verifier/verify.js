// Verifies a file against a policy, with the same steps as `registryctl verify`. No key is ever read from the file.
import { checkInclusion, parseCertificate, parseCheckpoint } from './certificate.js';
import { claimOf } from './claim.js';
import { checkSignatures } from './policy.js';
import { Refusal, unlessRefused } from './refusal.js';
import { canonical, decode, isPrintedPage, signedText } from './text.js';

/** @import { Claim } from './claim.js' */
/** @import { Policy, Signer } from './policy.js' */
/** @typedef {{ claim: Claim, signers: Signer[], isPrinted: boolean }} Proof */

/** The number of bytes that are read of a printed page or a report. The report of a one-hour drill has 13 MB. */
export const FILE_BYTES_LIMIT = 64 << 20;
/** The number of bytes that are read of a certificate's text. */
const TEXT_BYTES_LIMIT = 1 << 20;

/** Returns whether a file claims to be a report that nodes signed with their TLS keys. @param {Uint8Array} bytes */
function isReport(bytes) {
  try {
    const keys = Object.keys(JSON.parse(new TextDecoder().decode(bytes)));
    return keys.includes('secret') || keys.includes('signature') || (keys.includes('lost_city') && keys.includes('signed'));
  } catch {
    return false;
  }
}

/**
 * @param {Uint8Array} bytes
 * @param {Policy} policy
 * @returns {Proof}
 * @throws {Refusal} if the file proves nothing
 */
export function verify(bytes, policy) {
  const text = decode(bytes.subarray(0, TEXT_BYTES_LIMIT));
  if (text.includes('-----BEGIN COMPLIANCE DOCUMENT-----') || isReport(bytes)) throw new Refusal('node-signed');
  if (unlessRefused(() => parseCheckpoint(text.replaceAll('\r\n', '\n')))) throw new Refusal('checkpoint');
  const isPrinted = isPrintedPage(text);
  const certificate = parseCertificate(canonical(isPrinted ? signedText(decode(bytes)).slice(0, TEXT_BYTES_LIMIT) : text));
  checkInclusion(certificate);
  const signers = checkSignatures(policy, certificate.checkpoint);
  return { claim: claimOf(certificate, policy), signers, isPrinted };
}
