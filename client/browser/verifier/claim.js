// Decodes the event of a proof certificate into the facts that src/commands/proof/claim.rs shows, under the same keys.
// An event is interpreted by its kind alone, because other events contain text that users wrote.
import { equalBytes, fingerprint } from './crypto.js';
import { encumbrances } from './encumbrances.js';
import { intensity, measure } from './intensity.js';
import { fewestWitnesses, parsePolicy } from './policy.js';
import { Reader, ensure } from './reader.js';
import { Refusal, unlessRefused } from './refusal.js';

/** @import { Certificate } from './certificate.js' */
/** @import { Policy } from './policy.js' */
/** @typedef {Record<string, string | bigint | number | boolean>} Facts values by key, in display order */
/** @typedef {{ wording: string, facts: Facts, lists?: Record<string, Facts[]>, nextPolicy?: string }} Claim */

const SALTED = 2;
const SALT_BYTES = 16;
/** The states of a pledge, in the order of their codes from 1. */
const STATES = [
  'PLEDGE_STATUS_PROPOSED', 'PLEDGE_STATUS_ACCEPTED', 'PLEDGE_STATUS_ACTIVE', 'PLEDGE_STATUS_MARGIN_CALL', 'PLEDGE_STATUS_DEFAULTED',
  'PLEDGE_STATUS_ENFORCING', 'PLEDGE_STATUS_DISPOSED', 'PLEDGE_STATUS_RELEASED', 'PLEDGE_STATUS_DECLINED', 'PLEDGE_STATUS_EXPIRED',
];
const STATES_IN_FORCE = STATES.slice(2, 6);

/** @param {Reader} from */
function holder(from) {
  const [account, uscc, name] = [from.short(), from.string(), from.string()];
  return { name, uscc, account_id: account };
}

/** @param {Reader} from */
const allowances = (from) => ({ instrument: from.instrument(), quantity_tco2e: from.signed() });

/** @param {Reader} from @param {() => Facts} readRest reads the fields that follow the names @returns {Claim} */
function pledge(from, readRest = () => ({})) {
  const [id, pledgor, pledgee, version] = [from.short(), from.short(), from.short(), from.short(32n)];
  const status = STATES[from.byte() - 1];
  ensure(status !== undefined);
  const [collateral, stays, filing, activated] = [allowances(from), from.short(), from.string(), from.short()];
  const [uscc, pledgorName, pledgeeName] = [from.string(), from.string(), from.string()];
  const recognised = STATES_IN_FORCE.includes(status);
  const facts = {
    pledge_id: id, status, recognised, ...collateral,
    pledgor_name: pledgorName, pledgor_uscc: uscc, pledgor_account: pledgor, pledgee_name: pledgeeName, pledgee_bank: pledgee,
    filing_reference: filing, stays, ...readRest(), version, activated_log_index: activated,
  };
  return { wording: recognised ? 'pledge' : 'pledge_not_in_force', facts };
}

/** @param {Reader} from */
const registration = (from) => ({ activated_at_ms: from.signed(), issuing_body: from.string() });

/** @param {Reader} from @returns {Claim} */
function amendedPledge(from) {
  const claim = pledge(from, () => ({ ...registration(from), amendment_count: from.short(32n), amended_at_ms: from.signed() }));
  const former = from.list(() => ({ pledgee_name: from.string(), assigned_at_ms: from.signed() }));
  return former.length > 0 ? { ...claim, lists: { former_pledgees: former } } : claim;
}

/** @param {Reader} from @returns {Claim} */
function compliance(from) {
  const facts = { ...holder(from), year: from.short(), verified_tco2e: from.signed() };
  const [surrendered, inTime] = [from.list(() => allowances(from)), from.signed()];
  const wording = inTime >= facts.verified_tco2e ? 'compliance' : 'late_compliance';
  return { wording, facts: { ...facts, in_time_tco2e: inTime }, lists: { surrendered } };
}

/** @param {Reader} from @returns {Claim} */
function cancellation(from) {
  const [account, id, cancelled, beneficiary] = [holder(from), from.short(), allowances(from), from.string()];
  const facts = { cancellation_id: id, beneficiary, ...cancelled, reason: from.string(), cancelled_at_ms: from.signed(), ...account };
  return { wording: 'cancellation', facts };
}

/** @param {Reader} from @returns {Claim} */
function surrender(from) {
  const account = holder(from);
  const facts = { surrender_id: from.short(), year: from.short(), ...allowances(from), decided_at_ms: from.signed(), ...account };
  return { wording: 'surrender', facts };
}

/** @param {Reader} from @returns {Claim} */
function statement(from) {
  const period = { ...holder(from), from_date: from.date(), to_date: from.date() };
  const [after, through, entries] = [from.short(), from.short(), from.short()];
  const goods = from.list(() => ({
    instrument: from.instrument(), opening_tco2e: from.signed(), added_tco2e: from.signed(), removed_tco2e: from.signed(), closing_tco2e: from.signed(),
  }));
  const cash = from.list(() => ({
    bank_id: from.short(), opening_yuan: from.signed(), added_yuan: from.signed(), removed_yuan: from.signed(), closing_yuan: from.signed(),
  }));
  return { wording: 'statement', facts: { ...period, entry_count: entries, after_event: after, through_event: through }, lists: { goods, cash } };
}

/** @param {Reader} from @returns {Claim} */
function policySet(from) {
  const nextPolicy = from.string();
  return { wording: 'policy', facts: { policy_sha256: fingerprint(nextPolicy) }, nextPolicy };
}

/** @type {Record<number, ((from: Reader, actor: string) => Claim) | undefined>} */
const KINDS = {
  150: policySet, 151: (from) => pledge(from), 153: compliance, 154: cancellation, 155: surrender, 156: statement,
  216: (from) => intensity(holder(from), from), 218: (from) => measure(holder(from), from),
  239: (from, actor) => encumbrances(holder(from), from, actor),
  247: (from) => pledge(from, () => registration(from)), 169: amendedPledge,
};

/** Reads past one posting, which a certificate does not show. @param {Reader} from */
function skipPosting(from) {
  const tag = from.code([1, 2, 3, 4]);
  if (tag === 1 || tag === 3) from.short();
  if (tag <= 2) from.instrument();
  else from.short();
  from.code([[1, 2, 3, 4, 5, 6], [1, 10, 11, 12, 13], [1, 2], [1, 2, 3, 4, 5, 6, 7]][tag - 1]);
  from.signed();
}

/** Summarizes how the next policy differs from the trusted policy. @param {Policy} trusted @param {string} text @returns {Facts} */
function policyChanges(trusted, text) {
  const next = unlessRefused(() => parsePolicy(text));
  if (!next) return {};
  const added = next.witnesses.filter(({ key }) => !trusted.witnesses.some((known) => equalBytes(known.key.bytes, key.bytes)));
  return {
    signatures_needed: fewestWitnesses(next), signatures_needed_before: fewestWitnesses(trusted), new_keys: added.map(({ name }) => name).join(' '),
  };
}

/** Returns what a verified certificate states. @param {Certificate} certificate @param {Policy} policy @returns {Claim} */
export function claimOf({ event, index, checkpoint }, policy) {
  const from = new Reader(event);
  from.code([SALTED]);
  const [number, logIndex, timeMs] = [from.short(), from.short(), from.signed()];
  const actor = from.string();
  const read = KINDS[from.byte()];
  ensure(read !== undefined && number === index + 1n);
  const claim = read(from, actor);
  if (claim.facts.issuing_body === '') delete claim.facts.issuing_body;
  from.list(() => skipPosting(from));
  ensure(from.rest.length === SALT_BYTES);
  const facts = { ...claim.facts, certified_at_ms: timeMs, origin: checkpoint.origin, event: number, log_index: logIndex };
  if (claim.nextPolicy === undefined) return { ...claim, facts };
  if (number <= policy.followsEvent) throw new Refusal('older-policy');
  return { ...claim, facts: { ...facts, ...policyChanges(policy, claim.nextPolicy) } };
}
