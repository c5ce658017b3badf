// Parses proof certificates and log checkpoints, and checks inclusion proofs, as proto/proof does.
import { equalBytes, hash } from './crypto.js';
import { Refusal } from './refusal.js';

/** @typedef {{ name: string, keyId: Uint8Array, bytes: Uint8Array }} Signature */
/**
 * @typedef {object} Checkpoint
 * @property {string} text the three lines that are signed
 * @property {string} origin
 * @property {bigint} size
 * @property {Uint8Array} root
 * @property {Signature[]} signatures
 */
/** @typedef {{ event: Uint8Array, index: bigint, path: Uint8Array[], checkpoint: Checkpoint }} Certificate */

const SIGNATURES_LIMIT = 100;

/** @template T @param {T | undefined | null | false} value */
export function wellFormed(value) {
  if (value === undefined || value === null || value === false) throw new Refusal('malformed');
  return value;
}

/** Decodes canonical base64 only. @param {string} text */
export function fromBase64(text) {
  wellFormed(text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text));
  const binary = atob(text);
  wellFormed(btoa(binary) === text);
  return Uint8Array.from(binary, (letter) => letter.charCodeAt(0));
}

/** Parses a decimal number of at most 64 bits, with no leading zero. @param {string} text */
export function number(text) {
  wellFormed(/^(0|[1-9]\d{0,19})$/.test(text) && BigInt(text) < 2n ** 64n);
  return BigInt(text);
}

/** @param {string} name */
export const isKeyName = (name) => /^[^\p{White_Space}\p{Cc}+]+$/u.test(name);

/** @param {string} text */
function parseHash(text) {
  const bytes = fromBase64(text);
  return wellFormed(bytes.length === 32 && bytes);
}

/** @param {string} line @returns {Signature} */
function parseSignature(line) {
  const [, name, digits] = wellFormed(/^— ([^ ]+) ([^ ]+)$/.exec(line));
  const bytes = fromBase64(digits);
  wellFormed(isKeyName(name) && bytes.length > 4);
  return { name, keyId: bytes.subarray(0, 4), bytes: bytes.subarray(4) };
}

/** @param {string} note @returns {Checkpoint} */
export function parseCheckpoint(note) {
  const [, text, origin, size, root, rest] = wellFormed(/^((\P{Cc}+)\n([^\n]+)\n([^\n]+)\n)\n(.*)\n$/su.exec(note));
  const lines = rest.split('\n');
  wellFormed(lines.length <= SIGNATURES_LIMIT);
  return { text, origin, size: number(size), root: parseHash(root), signatures: lines.map(parseSignature) };
}

/** @param {string} text @returns {Certificate} */
export function parseCertificate(text) {
  const gap = text.indexOf('\n\n');
  const [first, event = '', index = '', ...path] = text.slice(0, gap).split('\n');
  wellFormed(gap > 0 && first === 'c2sp.org/tlog-proof@v1' && event.startsWith('extra ') && index.startsWith('index '));
  return {
    event: fromBase64(event.slice('extra '.length)),
    index: number(index.slice('index '.length)),
    path: path.map(parseHash),
    checkpoint: parseCheckpoint(text.slice(gap + 2)),
  };
}

/**
 * Computes the root of a tree of `size` leaves from one leaf and its inclusion proof (RFC 6962).
 * @param {Uint8Array} leaf @param {bigint} index @param {bigint} size @param {Uint8Array[]} path
 * @returns {Uint8Array}
 */
function rootAbove(leaf, index, size, path) {
  if (size <= 1n && index < size && path.length === 0) return leaf;
  if (size <= 1n || path.length === 0) throw new Refusal('not-in-tree');
  const [sibling, below] = [path[path.length - 1], path.slice(0, -1)];
  const left = 1n << BigInt((size - 1n).toString(2).length - 1);
  return index < left
    ? hash(Uint8Array.of(1), rootAbove(leaf, index, left, below), sibling)
    : hash(Uint8Array.of(1), sibling, rootAbove(leaf, index - left, size - left, below));
}

/** Refuses a certificate whose event is not in the tree of its log checkpoint. @param {Certificate} certificate */
export function checkInclusion({ event, index, path, checkpoint }) {
  const root = rootAbove(hash(Uint8Array.of(0), event), index, checkpoint.size, path);
  if (!equalBytes(root, checkpoint.root)) throw new Refusal('not-in-tree');
}
