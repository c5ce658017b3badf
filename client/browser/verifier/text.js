// Recovers a certificate's text from a file that was mailed, resaved or printed, as src/commands/proof/text.rs does.
// Lenient parsing is safe, because the signatures are verified afterwards.
import { Refusal } from './refusal.js';

/** @typedef {{ number: number, text: string, words: number }} Line */

/** Decodes UTF-8, the encoding that a byte order mark names, or GB18030. @param {Uint8Array} bytes */
export function decode(bytes) {
  const marks = [['utf-16le', [0xff, 0xfe]], ['utf-16be', [0xfe, 0xff]], ['utf-8', [0xef, 0xbb, 0xbf]]];
  const [marked] = /** @type {[string, number[]][]} */ (marks).find(([, mark]) => mark.every((byte, at) => bytes[at] === byte)) ?? [];
  let text;
  try {
    text = new TextDecoder(marked ?? 'utf-8', { fatal: !marked }).decode(bytes);
  } catch {
    text = new TextDecoder('gb18030').decode(bytes);
  }
  return text.replaceAll('\u00a0', ' ');
}

/** @param {string} text */
export const isPrintedPage = (text) => /^\s*<!doctype html>/i.test(text);

/**
 * Returns the signed text of a page that `--html` printed. The page is searched as text and never parsed, so nothing
 * in it can run.
 * @param {string} page
 */
export function signedText(page) {
  const [, block, ...others] = page.split('<pre>');
  if (block === undefined || others.length > 0) throw new Refusal('malformed');
  return block.split('</pre>')[0].replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&');
}

/**
 * Returns the text that joins a wrapped line of base64 to the previous line, or `undefined` if that line is complete.
 * @param {Line} last @param {string} line
 */
function joint({ text, words }, line) {
  const isSignature = text[0] === '—';
  if (text === 'extra' || (words === 2 && isSignature)) return ' ';
  if (words === 2 && text.startsWith('extra ')) return '';
  return words === 3 && isSignature && (!text.endsWith('=') || line === '=') ? '' : undefined;
}

/** Returns the non-empty lines without email quotation marks, and rejoins wrapped lines. @param {string} text */
function wholeLines(text) {
  /** @type {Line[]} */
  const lines = [];
  text.split(/\r\n|\r|\n/).forEach((quoted, at) => {
    const line = quoted.replace(/^[>\p{White_Space}]+|(?<!\p{White_Space})\p{White_Space}+$/gu, '');
    if (!line) return;
    const last = lines.at(-1);
    const between = last && /^[A-Za-z0-9+/=]+$/.test(line) ? joint(last, line) : undefined;
    if (last && between !== undefined) {
      last.text += between + line;
      last.words += between.length;
    } else {
      // An encoding or a keyboard may have altered the dash that begins a signature.
      const repaired = line.replace(/^[—–―－?\ufffd-]* \p{White_Space}*/u, '— ');
      lines.push({ number: at + 1, text: repaired, words: repaired.split(' ').length });
    }
  });
  return lines;
}

/** Returns a certificate's canonical text. Refuses surrounding text, because nobody signed it. @param {string} text */
export function canonical(text) {
  const lines = wholeLines(text);
  const first = lines.findIndex((line) => line.text.startsWith('c2sp.org/tlog-proof@'));
  if (first > 0) throw new Refusal('unsigned-text', { line: lines[0].number });
  /** @param {Line} line */
  const isSignature = (line) => line.text.startsWith('— ');
  const [texts, signatures] = [lines.map((line) => line.text), lines.findIndex(isSignature)];
  if (first === 0 && signatures >= 3) {
    const unsigned = lines.slice(signatures).find((line) => !isSignature(line));
    if (unsigned) throw new Refusal('unsigned-text', { line: unsigned.number });
    // Restore the two empty lines around the three lines of the checkpoint.
    texts.splice(signatures, 0, '');
    texts.splice(signatures - 3, 0, '');
  }
  return `${texts.join('\n')}\n`;
}
