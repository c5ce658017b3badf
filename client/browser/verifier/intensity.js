// Decodes the certificates of emission intensity and of reduction measures into the facts that
// src/commands/proof/intensity.rs shows, under the same keys.
import { ensure } from './reader.js';

/** @import { Claim, Facts } from './claim.js' */
/** @import { Reader } from './reader.js' */

/** The classes of installation, in the order of their codes from 1. The first four are generating units. */
const CLASSES = [
  'INSTALLATION_CLASS_COAL_LARGE', 'INSTALLATION_CLASS_COAL_SMALL', 'INSTALLATION_CLASS_COAL_UNCONVENTIONAL', 'INSTALLATION_CLASS_GAS',
  'INSTALLATION_CLASS_CLINKER', 'INSTALLATION_CLASS_STEELWORKS', 'INSTALLATION_CLASS_SINTERING', 'INSTALLATION_CLASS_IRONMAKING',
  'INSTALLATION_CLASS_POTLINE',
];
const GENERATING_UNITS = CLASSES.slice(0, 4);

/** @param {bigint} number */
const size = (number) => (number < 0n ? -number : number);

/** Formats a figure with four decimals, or with more if it has more. @param {bigint} millionths */
function decimal(millionths) {
  const decimals = String(size(millionths) % 1_000_000n).padStart(6, '0').replace(/0?0$/, '');
  return `${millionths < 0n ? '-' : ''}${size(millionths) / 1_000_000n}.${decimals}`;
}

/** Returns by how many per cent `value` is above `base`, rounded half away from zero. @param {bigint} value @param {bigint} base */
function percent(value, base) {
  if (base <= 0n) return '';
  const hundredths = (size(value - base) * 20_000n + base) / (2n * base);
  return `${value < base && hundredths > 0n ? '-' : ''}${hundredths / 100n}.${String(hundredths % 100n).padStart(2, '0')}`;
}

/** @param {Reader} from */
const readIntensity = (from) => ({ value: from.signed(), verified: from.flag(), missing: from.short(32n), flagged: from.short(32n) });

/** @param {Reader} from */
function readClass(from) {
  const name = CLASSES[from.byte() - 1];
  ensure(name !== undefined);
  return { name, period: readIntensity(from), base: from.optional(() => readIntensity(from)), benchmark: from.optional(() => from.signed()) };
}

/** @param {string} name @param {ReturnType<typeof readIntensity>} figures @returns {Facts} */
const line = (name, { value, verified, missing, flagged }) => ({
  class: name, intensity: decimal(value), unit: GENERATING_UNITS.includes(name) ? 'tCO2e/MWh' : 'tCO2e/t',
  basis: verified ? 'VERIFIED' : 'DECLARED', missing_months: missing, flagged_months: flagged,
});

/** @param {Facts} holder the facts that begin the event @param {Reader} from @returns {Claim} */
export function intensity(holder, from) {
  const facts = { ...holder, year: from.short(), first_month: from.short(32n), last_month: from.short(32n), base_year: from.short() };
  const classes = from.list(() => readClass(from));
  const inPeriod = classes.map(({ name, period, benchmark }) => ({
    ...line(name, period),
    benchmark: benchmark === undefined ? '' : decimal(benchmark),
    against_benchmark_percent: percent(period.value, benchmark ?? 0n),
  }));
  const inBaseYear = classes.flatMap(({ name, period, base }) => (base ? [{ ...line(name, base), change_percent: percent(period.value, base.value) }] : []));
  const isVerified = classes.every(({ period, base }) => period.verified && (base?.verified ?? true));
  const lists = { intensity_in_period: inPeriod, intensity_in_base_year: inBaseYear };
  return { wording: isVerified ? 'verified_intensity' : 'declared_intensity', facts, lists };
}

/** @param {Facts} holder the facts that begin the event @param {Reader} from @returns {Claim} */
export function measure(holder, from) {
  const recorded = {
    measure_id: from.short(), installation: from.string(), description: from.string(), patent: from.string(), start_date: from.date(), base_year: from.short(),
  };
  const [year, before, after] = [from.short(), from.signed(), from.signed()];
  const change = { base_intensity: decimal(before), year, intensity: decimal(after), change_percent: percent(after, before) };
  return { wording: 'measure', facts: { ...holder, ...recorded, ...change } };
}
