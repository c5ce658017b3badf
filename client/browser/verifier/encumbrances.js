// Decodes the report of a search into the facts that client/registryctl/market-commands/src/proof/encumbrances.rs shows, under the same keys.

/** @import { Claim, Facts } from './claim.js' */
/** @import { Reader } from './reader.js' */

/** The quantities that follow the pledged quantity, in the order of their encoding. */
const OTHER_QUANTITIES = [
  'offered_tco2e', 'reserve_security_tco2e', 'frozen_tco2e', 'stayed_tco2e', 'queued_tco2e', 'locked_tco2e', 'set_aside_tco2e',
  'committed_tco2e', 'bought_today_tco2e', 'repo_bought_tco2e', 'repo_sold_tco2e', 'undertaken_tco2e', 'recalled_tco2e',
];

/** @param {Reader} from */
function readLine(from) {
  const instrument = from.instrument();
  const summary = { instrument, held_tco2e: from.signed(), free_tco2e: from.signed(), pledged_tco2e: from.signed() };
  const { bought_today_tco2e: bought, ...claims } = Object.fromEntries(OTHER_QUANTITIES.map((key) => [key, from.signed()]));
  const others = Object.entries(claims).map(([encumbrance, tonnes]) => ({ instrument, encumbrance, quantity_tco2e: tonnes }));
  return { summary, bought, others: others.filter((it) => it.quantity_tco2e !== 0n) };
}

/** @param {Facts} holder the facts that begin the event @param {Reader} from @param {string} actor @returns {Claim} */
export function encumbrances(holder, from, actor) {
  const issuer = from.string();
  const flags = { account_frozen: from.flag(), account_restricted: from.flag(), owes_reserve: from.flag() };
  const lines = from.list(() => readLine(from));
  const surrenders = from.list(() => ({ year: from.short(), verified_tco2e: from.signed(), shortfall_tco2e: from.signed(), deadline_date: from.date() }));
  // Recent purchases reduce the free quantity, but nobody has a claim on them.
  const hasPurchases = lines.some((line) => line.bought !== 0n);
  const instruments = lines.map(({ summary, bought }) => (hasPurchases ? { ...summary, bought_today_tco2e: bought } : summary));
  const others = lines.flatMap((line) => line.others);
  const hasOtherClaims = Object.values(flags).includes(true)
    || others.length > 0
    || surrenders.some((it) => it.shortfall_tco2e > 0n);
  const [alone, withOthers] = instruments.some((it) => it.pledged_tco2e !== 0n) ? ['pledged', 'pledged_and_claimed'] : ['unencumbered', 'other_claims'];
  const lists = { instruments, other_encumbrances: others, verified_obligations: surrenders };
  return { wording: hasOtherClaims ? withOthers : alone, facts: { ...holder, ...flags, searched_by: actor, issuing_body: issuer }, lists };
}
