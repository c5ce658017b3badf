// The page header: the menu, the language and theme switches, and the status of both cities.
import { html } from './vendor/ui.js';
import settings from './settings.js';
import { clock, moment } from './format.js';
import { isBroken, useLine } from './line.js';
import { link } from './route.js';
import { city, isChinese, nodeState, otherLanguage, t } from './words.js';

/** @import { Row } from './line.js' */

/** @returns {Record<string, string>} */
export const titles = () => ({
  inbox: t('Inbox'),
  forms: t('Forms'),
  requests: t('My requests'),
  prices: t('Prices'),
  settlement: t('Settlement'),
  bank: t('Bank'),
  pledges: t('Pledges'),
  portfolio: t('Portfolio'),
  account: t('Account'),
  compliance: t('Compliance'),
  emissions: t('Emissions'),
  approvals: t('Approvals'),
  persons: t('Persons'),
  events: t('Events'),
  exceptions: t('Exceptions'),
  cluster: t('Cluster'),
  drills: t('Drills'),
});

/** @param {Row[]} nodes @returns {[string, Row[]][]} sorted by city name */
export function byCity(nodes) {
  const cities = [...new Set(nodes.map((node) => node.city ?? ''))].sort();
  return cities.map((name) => [name, nodes.filter((node) => (node.city ?? '') === name)]);
}

/** A node's status dot: filled for a follower, and ringed for the leader. @param {{ state: string }} props */
export function Dot({ state }) {
  const shape = ['leader', 'follower'].includes(state) ? state : 'absent';
  return html`<i class="dot ${shape}" role="img" aria-label=${nodeState(state)}></i>`;
}

function Cities() {
  const line = useLine((of) => of);
  const { now } = line;
  if (!now) return html`<p class="cities"></p>`;
  const broken = isBroken(line);
  // The node states are unknown once the console has stopped.
  const cities = line.state === 'stopped' ? [] : byCity(now.nodes ?? []);
  const isOne = now.stamp?.one_city || cities.length === 1;
  const confirmed = isOne ? t('Confirmed in one city') : t('Confirmed in both cities');
  return html`<p class="cities ${broken || isOne ? 'apart' : ''}">
    ${cities.map(([name, nodes], place) => {
      const dots = nodes.map((node) => html`<${Dot} state=${node.raft_state} />`);
      return place === 0
        ? html`<span>${city(name)} ${dots}</span>`
        : html`<b></b><span>${dots} ${city(name)}</span>`;
    })}
    <span class=${cities.length ? 'unseen' : ''}>${broken ? t('Not confirmed') : confirmed}</span>
    ${now.stamp && html`<time title=${t('Last booking: {time}', { time: moment(now.stamp.ledger_time_ms) })}>${clock(now.stamp.as_of_ms)}</time>`}
  </p>`;
}

/**
 * Toggles a display setting between its two values, and saves the choice.
 * @param {'theme' | 'rising'} name
 * @param {[string, string]} values
 */
export function otherLook(name, [one, other]) {
  const look = document.documentElement.dataset;
  const value = look[name] === one ? other : one;
  look[name] = value;
  localStorage.setItem(name, value);
}

/** The theme and language switches. @param {{ onChoice: () => void }} props */
export function Choices({ onChoice }) {
  const isDark = document.documentElement.dataset.theme === 'dark';
  /** @param {() => void} choose */
  const then = (choose) => () => {
    choose();
    onChoice();
  };
  return html`<p class="choices">
    <button onClick=${then(() => otherLook('theme', ['dark', 'light']))}>${isDark ? t('Light') : t('Dark')}</button>
    <button lang=${isChinese() ? 'en' : 'zh-CN'} onClick=${then(otherLanguage)}>${isChinese() ? 'English' : '中文'}</button>
  </p>`;
}

/** The number of items that wait for the person. @param {{ inbox?: Row }} props */
function Waiting({ inbox }) {
  /** @type {Row[]} */
  const more = inbox?.more.filter((/** @type {Row} */ of) => of.list === 'for_me') ?? [];
  const count = more.reduce((sum, of) => sum + Number(of.count), inbox?.for_me.length ?? 0);
  return count > 0 && html`<b class="waiting-count"><span class="unseen">${t('Waiting for you')} </span>${count}</b>`;
}

/** @param {{ page?: string, inbox?: Row, onChoice: () => void }} props */
export function Header({ page, inbox, onChoice }) {
  const pages = useLine(({ now }) => now?.pages.join() ?? '').split(',').filter(Boolean);
  const who = useLine(({ now }) => now && `${now.role}/${now.name}`);
  return html`<header>
    <p class="name">${t('National carbon registry')}${!settings.isWall && html`<small>${who}</small>`}</p>
    <nav>${pages.map((name) => html`
      <a href=${link(name)} aria-current=${name === page ? 'page' : undefined}>${titles()[name]}</a>
      ${name === 'inbox' && html`<${Waiting} inbox=${inbox} />`}`)}
    </nav>
    <${Cities} />
    <${Choices} onChoice=${onChoice} />
  </header>`;
}
