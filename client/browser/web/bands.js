// Warning banners that span the whole page.
import { html } from './vendor/ui.js';
import { moment } from './format.js';
import { useLine } from './line.js';
import { link } from './route.js';
import { t } from './words.js';

/** @import { Line, Now } from './line.js' */
/** @typedef {{ kind: string, says: string, more: unknown }} Band */

const CERTIFICATE_WARNING_MS = 14 * 86_400_000;

/** @param {Now | null} now */
function asOf(now) {
  if (!now?.stamp) return '';
  const told = t('Figures as of {time}.', { time: moment(now.stamp.as_of_ms) });
  return now.stamp.stale_ms === -1 ? `${told} ${t('The ledger may have changed since then.')}` : told;
}

/** Returns the banner that explains why the figures are not current. @param {Line} line @returns {Band | undefined} */
function ofLine({ now, state }) {
  if (state === 'refused') {
    const more = t('Open the link that the console showed when it started.');
    return { kind: 'refused', says: `${t('This browser has no valid access key.')} ${asOf(now)}`, more };
  }
  if (state === 'stopped') {
    const more = t('Start the console again.');
    return { kind: 'stopped', says: `${t('The console is not responding.')} ${asOf(now)}`, more };
  }
  if (!now || now.is_current) return undefined;
  if (now.error?.reason === 'NO_IDENTITY') {
    return { kind: 'identity', says: `${t('The registry refuses your TLS certificate.')} ${asOf(now)}`, more: now.error.message ?? now.error.hint };
  }
  if (now.error) {
    const more = `${now.error.hint} (${now.error.reason})`;
    return { kind: 'unreachable', says: `${t('No node is responding.')} ${asOf(now)}`, more };
  }
  const more = t('Pledges cannot be verified until the quorum is restored.');
  return { kind: 'no-quorum', says: `${t('The cluster has no quorum.')} ${asOf(now)}`, more };
}

/** @param {Now} now @returns {Band | undefined} */
function ofCities({ stamp, one_city }) {
  if (!stamp?.one_city && !one_city) return undefined;
  return { kind: 'one-city', says: t('One city is out of the quorum: new entries are stored only in the other city.'), more: one_city ?? '' };
}

/** @param {Now} now @returns {Band | undefined} */
function ofCertificate({ expires_at_ms: end }) {
  if (end - Date.now() > CERTIFICATE_WARNING_MS) return undefined;
  const time = moment(end);
  const says = end > Date.now() ? t('Your TLS certificate expires on {time}.', { time }) : t('Your TLS certificate expired on {time}.', { time });
  return { kind: 'certificate', says, more: t('Have the certificate renewed. The console loads the new certificate file automatically.') };
}

/** @param {Now} now @returns {Band | undefined} */
function ofRequests({ unknown_outcomes: count }) {
  if (!count) return undefined;
  const says = t('Requests whose outcome is unknown: {count}. Do not enter them again.', { count });
  return { kind: 'unknown-outcome', says, more: html`<a href=${link('requests')}>${t('My requests')}</a>` };
}

export function Bands() {
  const line = useLine((of) => of);
  const bands = [ofLine(line), line.now && ofCities(line.now), line.now && ofCertificate(line.now), line.now && ofRequests(line.now)];
  return html`<div class="bands" role="alert">${bands.map((band) => band && html`
    <p class="band" data-kind=${band.kind}><strong>${band.says}</strong> ${band.more}</p>`)}
  </div>`;
}
