// The frame of the offline verifier: it takes a file, and shows the policy that the page trusts.
import { fingerprint } from './crypto.js';
import { element, factTable } from './elements.js';
import { parsePolicy } from './policy.js';
import { Refusal } from './refusal.js';
import { showProof, showRefusal } from './result.js';
import { settings } from './settings.js';
import { FILE_BYTES_LIMIT, verify } from './verify.js';
import { groupName, plain, t } from './words.js';

/** @import { Group } from './policy.js' */

const policy = parsePolicy(settings.policy);
const input = element('input', { type: 'file', class: 'unseen' });
const result = element('div', { id: 'result', tabindex: '-1' });
/** Counts the verifications, so that a slow file cannot replace the result of a later file. */
let latest = 0;

/** @param {File[]} files */
async function judge(files) {
  const name = files.map((file) => file.name).join(', ');
  if (files.length > 1) return showRefusal(name, new Refusal('several-files'));
  try {
    return showProof(name, verify(new Uint8Array(await files[0].slice(0, FILE_BYTES_LIMIT).arrayBuffer()), policy));
  } catch (error) {
    if (error instanceof Refusal) return showRefusal(name, error);
    if (error instanceof DOMException) return showRefusal(name, new Refusal('unreadable'));
    throw error;
  }
}

/** @param {FileList | null | undefined} list */
async function take(list) {
  const files = [...(list ?? [])];
  const turn = ++latest;
  // The previous verdict must not stay on the screen, even if the new item is not a file.
  result.replaceChildren();
  // Without this, choosing the same file again would not be reported as a change.
  input.value = '';
  if (files.length === 0) return;
  const section = await judge(files);
  if (turn !== latest) return;
  result.replaceChildren(section);
  result.focus({ preventScroll: true });
  section.firstElementChild?.scrollIntoView({ block: 'nearest' });
}

/** @param {Group} group */
function requirement({ name, needs, members }) {
  const names = members.map(groupName);
  const list = { zh: names.map(({ zh }) => zh).join('、'), en: names.map(({ en }) => en).join(', ') };
  return [name === policy.quorum ? t('Must sign') : groupName(name), t('at least {needs} of: {members}', { needs, members: list })];
}

const trusted = element('section', { class: 'policy' },
  element('h2', {}, t('The keys that this page trusts')),
  element('p', {}, t('Get this page from the registry, never from the holder of a certificate. A forger can make a page that accepts forgeries and shows any fingerprint.')),
  factTable('trusted', [
    [t('Fingerprint of the policy (SHA-256)'), element('code', { id: 'fingerprint' }, fingerprint(settings.policy))],
    [t('Name of the log'), plain(policy.logs[0].name)],
    ...policy.witnesses.filter(({ name }) => name === policy.quorum).map(({ name }) => [t('Must sign'), plain(name)]),
    ...[...policy.groups].reverse().map(requirement),
  ]),
  element('details', {}, element('summary', {}, t('Text of the policy')),
    element('pre', {}, settings.policy.split('\n').map((line) => plain(line).en).join('\n'))),
  element('details', {}, element('summary', {}, t('Licences of the included libraries')), element('pre', { lang: 'en' }, settings.licences)));

document.body.replaceChildren(element('main', {},
  element('h1', {}, t('Verify a proof certificate')),
  element('label', { class: 'drop' }, input,
    element('b', {}, t('Drop the certificate here, or choose its file')),
    element('span', {}, t('The text file or the printed HTML page. The file never leaves this computer.'))),
  result,
  trusted));

input.addEventListener('change', () => take(input.files));
// The whole window takes the file. Otherwise the browser would open a file that misses the box in place of this page.
addEventListener('dragover', (event) => event.preventDefault());
addEventListener('drop', (event) => {
  event.preventDefault();
  take(event.dataTransfer?.files);
});
