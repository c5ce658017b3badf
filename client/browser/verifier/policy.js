// Parses a policy, and checks the signatures of a log checkpoint against it, as proto/proof/src/policy.rs does.
import { fromBase64, isKeyName, number, wellFormed } from './certificate.js';
import { equalBytes, hash, hex, utf8, verifies } from './crypto.js';
import { Refusal } from './refusal.js';

/** @import { Checkpoint } from './certificate.js' */
/** @typedef {{ name: string, kind: number, id: Uint8Array, bytes: Uint8Array }} Key */
/** @typedef {{ name: string, needs: number, members: string[] }} Group */
/**
 * @typedef {object} Policy
 * @property {Key[]} logs
 * @property {{ name: string, key: Key }[]} witnesses
 * @property {Group[]} groups each listed after its members
 * @property {string} quorum
 * @property {bigint} followsEvent every policy up to this event is older than this policy
 */
/** @typedef {{ witness: string, group: string, signedAtMs: bigint }} Signer */

const [LOG, COSIGNER] = [1, 4];
const POLICY_BYTES_LIMIT = 16 << 10;

/** @param {Policy} policy @param {string} name */
const isDefined = ({ witnesses, groups }, name) => [...witnesses, ...groups].some((it) => it.name === name);

/** @param {Policy} policy @param {string} name */
const newName = (policy, name) => wellFormed(name !== 'none' && !isDefined(policy, name) && name);

/** Parses a key and refuses duplicates. @param {Policy} policy @param {string} text @param {number} kind @returns {Key} */
function newKey({ logs, witnesses }, text, kind) {
  const [, name, id, digits] = wellFormed(/^([^+]*)\+([^+]*)\+(.*)$/s.exec(text));
  // Old policies may contain a key as several padded base64 texts that are joined together.
  const typed = Uint8Array.from(digits.split(/(?<==)(?!=)/).flatMap((part) => [...fromBase64(part)]));
  const key = { name, kind, id: hash(utf8(`${name}\n`), typed).subarray(0, 4), bytes: typed.subarray(1) };
  wellFormed(isKeyName(name) && typed.length === 33 && typed[0] === kind && hex(key.id) === id);
  wellFormed(![...logs, ...witnesses.map((it) => it.key)].some((known) => equalBytes(known.bytes, key.bytes)));
  return key;
}

/** @param {Policy} policy @param {string[]} words the group's name, its threshold and its members @returns {Group} */
function newGroup(policy, [name, threshold, ...members]) {
  const needs = threshold === 'all' ? members.length : threshold === 'any' ? 1 : Number(number(threshold));
  const all = [...policy.groups.flatMap((group) => group.members), ...members];
  wellFormed(needs >= 1 && needs <= members.length);
  wellFormed(new Set(all).size === all.length && members.every((member) => isDefined(policy, member)));
  return { name: newName(policy, name), needs, members };
}

/** @param {Policy} policy @param {string[]} words one line of the policy */
function addLine(policy, [first, ...rest]) {
  if (first === undefined || first.startsWith('#')) return;
  if (first === 'log' && [1, 2].includes(rest.length)) {
    const key = newKey(policy, rest[0], LOG);
    policy.logs.push(wellFormed(policy.logs.every((known) => known.name === key.name) && key));
  } else if (first === 'witness' && [2, 3].includes(rest.length)) {
    policy.witnesses.push({ name: newName(policy, rest[0]), key: newKey(policy, rest[1], COSIGNER) });
  } else if (first === 'group' && rest.length >= 2) {
    policy.groups.push(newGroup(policy, rest));
  } else {
    policy.quorum = wellFormed(first === 'quorum' && rest.length === 1 && !policy.quorum && isDefined(policy, rest[0]) && rest[0]);
  }
}

/** @param {string} text */
export function parsePolicy(text) {
  wellFormed(utf8(text).length <= POLICY_BYTES_LIMIT);
  /** @type {Policy} */
  const policy = { logs: [], witnesses: [], groups: [], quorum: '', followsEvent: 0n };
  for (const line of text.split(/\r?\n/)) {
    addLine(policy, line.split(/[ \t]/).filter(Boolean));
    const follows = BigInt(/^# follows-event \s*\+?(\d+)\s*$/.exec(line)?.[1] ?? 0);
    if (follows > policy.followsEvent && follows < 2n ** 64n) policy.followsEvent = follows;
  }
  return wellFormed(policy.logs.length > 0 && policy.quorum !== '' && policy);
}

/**
 * Returns when a key signed a checkpoint, in Unix seconds (0 for a log's key), or `undefined` if no signature names it.
 * @param {Key} key @param {Checkpoint} checkpoint
 */
function signedAt(key, { text, signatures }) {
  const bytes = signatures.find(({ name, keyId }) => name === key.name && equalBytes(keyId, key.id))?.bytes;
  if (!bytes) return undefined;
  if (key.kind === LOG && verifies(key.bytes, utf8(text), bytes)) return 0n;
  if (key.kind === COSIGNER && bytes.length > 8) {
    const seconds = BigInt(`0x${hex(bytes.subarray(0, 8))}`);
    if (verifies(key.bytes, utf8(`cosignature/v1\ntime ${seconds}\n${text}`), bytes.subarray(8))) return seconds;
  }
  throw new Refusal('bad-signature', { name: key.name });
}

/** Refuses witnesses that do not form a quorum. @param {Policy} policy @param {string[]} witnesses */
function checkQuorum({ groups, quorum }, witnesses) {
  const satisfied = new Set(witnesses);
  /** @param {Group} group */
  const count = (group) => group.members.filter((member) => satisfied.has(member)).length;
  for (const group of groups) if (count(group) >= group.needs) satisfied.add(group.name);
  if (satisfied.has(quorum)) return;
  /** @param {string} name */
  const unsatisfied = (name) => groups.find((group) => group.name === name && !satisfied.has(name));
  // Report the innermost group, such as a city, that is short of signatures.
  let shortage = { group: quorum, has: 0, needs: 1 };
  for (let group = unsatisfied(quorum); group; group = group.members.map(unsatisfied).find(Boolean)) {
    shortage = { group: group.name, has: count(group), needs: group.needs };
  }
  throw new Refusal('too-few', shortage);
}

/**
 * Checks that the log and a quorum of witnesses signed a checkpoint. Returns the witnesses that signed.
 * @param {Policy} policy @param {Checkpoint} checkpoint @returns {Signer[]}
 */
export function checkSignatures(policy, checkpoint) {
  if (checkpoint.origin !== policy.logs[0].name) throw new Refusal('other-log', { origin: checkpoint.origin });
  if (policy.logs.map((key) => signedAt(key, checkpoint)).every((time) => time === undefined)) throw new Refusal('other-keys');
  const signers = policy.witnesses.flatMap(({ name, key }) => {
    const seconds = signedAt(key, checkpoint);
    const group = policy.groups.find(({ members }) => members.includes(name))?.name ?? '';
    return seconds === undefined ? [] : [{ witness: name, group, signedAtMs: seconds * 1000n }];
  });
  checkQuorum(policy, signers.map((signer) => signer.witness));
  return signers;
}

/** Returns the smallest number of witnesses that can form a quorum. @param {Policy} policy */
export function fewestWitnesses({ groups, quorum }) {
  /** @type {Map<string, number>} */
  const fewest = new Map();
  for (const { name, needs, members } of groups) {
    const counts = members.map((member) => fewest.get(member) ?? 1).sort((a, b) => a - b);
    fewest.set(name, counts.slice(0, needs).reduce((a, b) => a + b));
  }
  return fewest.get(quorum) ?? 1;
}
