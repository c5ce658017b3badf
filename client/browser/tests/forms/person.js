// What a person does in a Chinese browser. Every step uses the labels that the person reads.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { look, sees, serve } from '../browser.js';
import { WORK } from '../cluster.js';

/** Starts a person's console, and opens it in a Chinese browser. */
export async function person(t, who, { flags = [], expected } = {}) {
  const site = await serve(t, who, ['--port', '0', '--no-browser', ...flags]);
  return Object.assign(await look(t, site, null, { locale: 'zh', expected }), { site });
}

/** The flags of a console whose nearest node is in Wuhan. The demo's context starts with Shanghai. */
export const inWuhan = () => ['--endpoints', /^WUHAN=(\S+)/m.exec(readFileSync(join(WORK, 'first-hour.env'), 'utf8'))[1]];

export const menu = (page, name) => page.locator('header nav').getByRole('link', { name, exact: true }).click();

export async function openForm(page, title) {
  await menu(page, '业务办理');
  await page.locator('.groups').getByRole('link', { name: title, exact: true }).click();
  await sees(page, '.entry h2', title);
}

/** Finds the control whose label starts with this text. */
export const field = (page, label) => page.locator('.field', { has: page.locator('label', { hasText: new RegExp(`^${label}`) }) }).locator('input, select, output').first();

/** Types each value. A pattern chooses an option, a boolean sets a checkbox, and an object is a file. */
export async function fill(page, values) {
  for (const [label, value] of Object.entries(values)) {
    const control = field(page, label);
    if (value instanceof RegExp) await control.selectOption(await control.locator('option', { hasText: value }).first().getAttribute('value'));
    else if (typeof value === 'boolean') await control.setChecked(value);
    else if (typeof value === 'object') await control.setInputFiles(value);
    else await control.fill(String(value));
  }
}

export const file = (name, text) => ({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(text) });
export const confirmButton = (page) => page.getByRole('button', { name: '确认提交' });

/** Submits the form, and fails with the form's problems unless the review appears. */
export async function review(page) {
  await Promise.all([page.waitForResponse('**/api/review*'), page.locator('form button.main').click()]);
  const problems = page.locator('.refusal, .field strong');
  await confirmButton(page).or(problems).first().waitFor();
  if (await problems.count()) throw new Error(`the form was refused: ${await page.locator('form').innerText()}`);
}

/** Confirms the review, and fails with the page's text unless the request ends in this state. */
export async function confirm(page, state = 'done') {
  await confirmButton(page).click();
  await ends(page, state);
}

export async function ends(page, state = 'done') {
  const found = await page.locator('.verdict:not([data-state="unknown"])').getAttribute('data-state');
  if (found !== state) throw new Error(`the request is ${found}: ${await page.locator('main').innerText()}`);
}

export async function submit(page, title, values) {
  await openForm(page, title);
  await fill(page, values);
  await review(page);
  await confirm(page);
}

/** Presses a button of the inbox's item that has this text. */
export async function fromInbox(page, item, button) {
  await menu(page, '待办');
  await page.locator('.for_me li', { hasText: item }).getByRole('button', { name: button, exact: true }).first().click();
  await page.locator('.entry h2').waitFor();
}

/** Presses a button that saves a file, and returns the file's path. */
export async function saved(page, button) {
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: button }).click()]);
  const path = join(WORK, 'downloads', download.suggestedFilename());
  await download.saveAs(path);
  return path;
}
