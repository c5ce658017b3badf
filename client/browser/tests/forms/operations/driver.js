// Fills, reviews and confirms a form over HTTP, as a page does, and checks what the console shows on the way.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { serve } from '../../browser.js';
import { WORK, officer, program, run, until } from '../../cluster.js';
import { ask, keyOf } from '../../guards.js';
import { withService } from '../../market.js';

export const OFFICER = 'registry-officer-1';
export const CHECKER = 'registry-officer-2';
export const EXCHANGE = 'exchange-sh';
export const BANK = 'bank-102';
export const PROVINCE = 'province-42';
export const DOCUMENT = { document: '登记字第一号' };
export const REASON = { reason: '双方另有约定' };

/** The commands whose forms have reached the state `done`. */
export const completed = new Set();
/** The commands whose forms cannot run, because they need a second trading day or a record from earlier rules. */
export const skipped = new Set();

/** A form omits the choices if their lookup fails, so the test must know which fields have choices. */
const CHOSEN = /^(instrument|(seller-|buyer-)?bank|pledge|repo|lock|freeze|surrender|offset|withdrawal|proposal|restriction|application|cancellation|undertaking|corrects)$/;
/** These fields name a new record, or a record that the exchange's or a new lender's list lacks. */
const isTyped = (who, command, name) => ['instrument register', 'undertaking make', 'bank open', 'pledge accept-amendment', 'pledge decline-amendment'].includes(command)
  || (who === EXCHANGE && ['restriction', 'pledge'].includes(name));
export const mustHaveChoices = (who, command, name) => (name === 'date' ? /^day (?!open|run)/.test(command) : CHOSEN.test(name) && !isTyped(who, command, name));

/** The ledger writes these events when a deadline passes, without a request. */
const TIMED = /expired$|^repo_return_missed$/;
const DEMO_NAMES = /Industrial and Commercial Bank of China|([A-Z]\w+ )*Bank( of [A-Z]\w+)?|([A-Z][\w-]+ )+No\. ?\d+/g;
const NOT_CHINESE = /registryctl|`|--[a-z]|\b[A-Za-z]+,? [a-z]{2,}\b|^(?!CCER$)[A-Za-z_]+$|\b(REGISTERED|TRADING|OPEN|CLOSED|DISPUTED|POWER|STEEL)\b|毫秒|基点|\b\d{13}\b|\d ?(ms|bp)\b/;

export const upload = (name, text) => [{ name, base64: Buffer.from(text).toString('base64') }];
export const EVIDENCE = upload('证明材料.pdf', 'evidence');
export const firm = (account) => `firm-${account}-a`;
export const today = () => new Date().toLocaleDateString('sv', { timeZone: 'Asia/Shanghai' });

/** A column's `party` is never shown. It tells the page which names to look up. */
const textsOf = (value) => (typeof value === 'string' ? [value] : Object.entries(value ?? {}).flatMap(([key, of]) => (key === 'party' ? [] : textsOf(of))));
const notChinese = (where, value) => [...new Set(textsOf(value))]
  .filter((text) => NOT_CHINESE.test(text.replace(DEMO_NAMES, ''))).map((text) => `${where} is not plain Chinese: ${text}`);

export async function listEvents(flags) {
  const { stdout } = await run(program('registryctl'), ['--as', OFFICER, '--output', 'json', ...`events list --limit 1000 ${flags}`.split(' ')]);
  return stdout.split('\n').filter(Boolean).map((line) => JSON.parse(line));
}

const eventsAfter = async (number) => (await listEvents(`--after ${number}`)).filter(({ kind }) => kind && !TIMED.test(kind));

async function call(site, route, body) {
  const options = body ? { method: 'POST', body: JSON.stringify(body), origin: site.origin } : {};
  return (await ask(site, `/api/${route}${route.includes('?') ? '&' : '?'}lang=zh`, { ...options, ...keyOf(site) })).body;
}

export const json = async (...all) => JSON.parse(await call(...all));

function fieldProblems(who, command, fields, entered) {
  const problems = Object.keys(entered).filter((name) => !fields.some((field) => field.name === name && field.known === null))
    .map((name) => `the form has no field ${name} to fill in`);
  for (const { name, label, help, known, choices } of fields) {
    const value = entered[name];
    problems.push(...notChinese(`the field ${name}`, [label, help, known, choices?.map((choice) => choice.label)]));
    if (choices?.some((choice) => !choice.label.trim())) problems.push(`a choice of ${name} has no label`);
    if (value === undefined || !(choices || mustHaveChoices(who, command, name))) continue;
    if (!choices?.some((choice) => choice.value === value)) problems.push(`${name} does not offer ${value}, but ${JSON.stringify(choices)}`);
  }
  return problems;
}

/** Expects the review to stop at the `doubt` of the form's file. Returns the confirmation, which must hold for no other file. */
async function confirmDoubts(site, form, problems) {
  const [file] = form.files.file;
  const { error, confirmation } = await json(site, 'review', form);
  assert.ok(error?.message.includes(file.doubt), `the review did not stop at ${file.doubt}`);
  problems.push(...notChinese('the doubt', [error.message, error.hint]));
  const files = { file: upload(file.name, `${Buffer.from(file.base64, 'base64')}\n`) };
  assert.ok((await json(site, 'review', { ...form, files, confirmation })).error?.needs_confirmation, 'a changed file counted as confirmed');
  return confirmation;
}

/** Runs one form to its end. Problems that do not stop it are added to `problems`. */
async function complete({ who, site, countEvents }, command, values, problems) {
  const entries = Object.entries(values);
  const files = Object.fromEntries(entries.filter(([, value]) => Array.isArray(value)));
  const entered = Object.fromEntries(entries.filter(([name]) => !files[name]).map(([name, value]) => [name, `${value}`]));
  const count = await countEvents();
  const form = await json(site, 'form', { command, entered });
  assert.ok(form.fields, `the form did not open: ${JSON.stringify(form)}`);
  problems.push(...fieldProblems(who, command, form.fields, entered));

  const confirmation = Object.values(files).flat().some((file) => file.doubt) ? await confirmDoubts(site, { command, entered, files }, problems) : '';
  const reviewed = await json(site, 'review', { command, entered, files, confirmation });
  assert.ok(reviewed.id && !reviewed.is_earlier, `the review failed: ${JSON.stringify(reviewed)}`);
  const read = () => json(site, `request?id=${reviewed.id}`);
  let request = await read();
  if ((await countEvents()) !== count) problems.push(...(await eventsAfter(count)).map(({ kind }) => `the review wrote ${kind}`));
  if (!form.is_read) {
    if (!/^[^{}]*\p{Script=Han}[^{}]*。$/u.test(request.review.effect)) problems.push(`the effect is not a sentence: ${request.review.effect}`);
    await json(site, 'confirm', { id: reviewed.id, content_sha256: request.content_sha256 });
    request = await until('the outcome', () => read().then((of) => !of.is_sending && of));
  }
  problems.push(...notChinese('the review', request.review), ...notChinese('the result', request.result));
  assert.ok(count > 0, 'the events were not counted');
  const events = await eventsAfter(count);
  // The transcript lets a person compare each sentence with what was booked.
  appendFileSync(join(WORK, 'operations.jsonl'), `${JSON.stringify({ command, form, request, events })}\n`);
  assert.ok(request.summary.state === 'done', `the request is ${request.summary.state}: ${JSON.stringify(request.fault ?? request.result)}`);
  completed.add(command);
  const proposal = events.find(({ kind }) => kind === 'proposed')?.content.proposal_id;
  if (Boolean(proposal) !== Boolean(request.summary.is_proposal)) problems.push(`the result ${proposal ? 'does not say' : 'says'} that it is a proposal`);
  const isAnnounced = request.review.needs_second_person || /复核/.test(request.review.effect);
  if (proposal && !isAnnounced) problems.push(`it only made a proposal, but the effect says: ${request.review.effect}`);
  return { request, events, proposal, download: (name) => call(site, `download?id=${reviewed.id}&name=${name}`) };
}

/** Expects an event of this kind with these values in its content or in a posting. Returns its content and the event's number. */
export const booked = (kind, values = {}) => ({ events }) => {
  const has = (record) => Object.entries(values).every(([key, value]) => `${record[key]}` === `${value}`);
  const matches = ({ content, postings }) => [{}, ...postings].some((posting) => has({ ...posting, ...content }));
  const event = events.find((of) => of.kind === kind && matches(of));
  assert.ok(event, `no ${kind} with ${JSON.stringify(values)} in ${JSON.stringify(events.map((of) => [of.kind, of.content, of.postings]))}`);
  return { ...event.content, event: event.event };
};

/** Expects these values in the result of a command, or in the part of it that `select` returns. */
export const shows = (line, values, select = (result) => result) => async () => {
  const found = select(await officer(line));
  const actual = Object.fromEntries(Object.keys(values).map((key) => [key, found?.[key]]));
  assert.ok(isDeepStrictEqual(actual, values), `${line} shows ${JSON.stringify(found)} instead of ${JSON.stringify(values)}`);
  return found;
};

/**
 * Returns the functions that run forms as subtests of `t`, so that a failed form does not stop the later forms.
 * `alone` checks the form's own outcome. `approved` has a second person approve the form's proposal, and checks that outcome.
 */
export function steps(t) {
  const consoles = new Map();
  // The test counts the events twice for each form, so it keeps a connection instead of starting a process each time.
  const ended = new Promise((resolve) => t.after(() => resolve()));
  const journal = new Promise((resolve, reject) => {
    withService(OFFICER, 'event', 'EventService', (method) => {
      resolve(method);
      return ended;
    }).catch(reject);
  });
  const countEvents = async () => (await (await journal)('GetJournal', {})).event_count;
  const consoleOf = async (who) => ({ who, site: await (consoles.get(who) ?? consoles.set(who, serve(t, who)).get(who)), countEvents });
  async function step(who, command, values, check, checker) {
    let found = {};
    await t.test(`${command} (${who})`, async () => {
      const problems = [];
      try {
        let outcome = await complete(await consoleOf(who), command, values, problems);
        if (checker) {
          assert.deepEqual(outcome.events.map(({ kind }) => kind), ['proposed'], 'the form must only make a proposal');
          const approval = [];
          outcome = await complete(await consoleOf(checker), 'control approve', { proposal: outcome.proposal }, approval)
            .finally(() => problems.push(...approval.map((problem) => `control approve: ${problem}`)));
        }
        found = (await check(outcome)) ?? found;
      } catch (error) {
        problems.push(error.message);
      }
      assert.ok(problems.length === 0, problems.join('\n'));
    });
    return found;
  }
  return {
    alone: (who, command, values, check) => step(who, command, values, check),
    approved: (who, command, values, check, checker = CHECKER) => step(who, command, values, check, checker),
  };
}
