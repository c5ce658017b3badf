// Decodes the values of an event, as docs/formats.md defines them. Every value has exactly one valid encoding.
import { Refusal } from './refusal.js';

/** @param {boolean} isValid @returns {asserts isValid} */
export function ensure(isValid) {
  if (!isValid) throw new Refusal('not-a-certificate');
}

export class Reader {
  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.rest = bytes;
  }

  /** @param {number} count */
  take(count) {
    ensure(count <= this.rest.length);
    const taken = this.rest.subarray(0, count);
    this.rest = this.rest.subarray(count);
    return taken;
  }

  byte() {
    return this.take(1)[0];
  }

  /** @param {number[]} allowed */
  code(allowed) {
    const code = this.byte();
    ensure(allowed.includes(code));
    return code;
  }

  flag() {
    return this.code([0, 1]) === 1;
  }

  /** @template T @param {() => T} item reads the value, if it is present */
  optional(item) {
    return this.flag() ? item() : undefined;
  }

  short(bits = 64n) {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = this.byte();
      value |= BigInt(byte & 0x7f) << shift;
      ensure(shift < 64n && value >> bits === 0n && (byte > 0 || shift === 0n));
      if (byte < 0x80) return value;
    }
  }

  signed() {
    const short = this.short();
    return short & 1n ? ~(short >> 1n) : short >> 1n;
  }

  string() {
    const bytes = this.take(Number(this.short()));
    try {
      return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch {
      throw new Refusal('not-a-certificate');
    }
  }

  instrument() {
    const code = String.fromCharCode(...this.take(8)).replace(/\0+$/, '');
    ensure(/^[!-~]+$/.test(code));
    return code;
  }

  /** Returns a date as YYYY-MM-DD. */
  date() {
    const digits = String(this.take(4).reduce((sum, byte) => sum * 256 + byte, 0)).padStart(8, '0');
    const date = digits.replace(/(\d\d)(\d\d)$/, '-$1-$2');
    ensure(digits.length === 8 && new Date(`${date}T00:00Z`).toJSON()?.startsWith(date));
    return date;
  }

  /** @template T @param {() => T} item reads one item */
  list(item) {
    const items = [];
    for (let left = this.short(); left > 0n; left -= 1n) items.push(item());
    return items;
  }
}
