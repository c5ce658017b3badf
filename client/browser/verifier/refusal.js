// The error for a file that proves nothing.

/**
 * @typedef {'malformed' | 'unsigned-text' | 'not-in-tree' | 'other-log' | 'bad-signature' | 'other-keys' | 'too-few'
 *   | 'not-a-certificate' | 'checkpoint' | 'older-policy' | 'node-signed' | 'unreadable' | 'several-files'} Cause
 */

export class Refusal extends Error {
  /** @param {Cause} reason @param {Record<string, string | number>} [values] the details that the explanation names */
  constructor(reason, values = {}) {
    super(reason);
    this.reason = reason;
    this.values = values;
  }
}

/**
 * Returns the result of `attempt`, or `undefined` if it throws a refusal.
 * @template T
 * @param {() => T} attempt
 */
export function unlessRefused(attempt) {
  try {
    return attempt();
  } catch (error) {
    if (error instanceof Refusal) return undefined;
    throw error;
  }
}
