/** @import { ListenOptions } from './client.js' */

/** @typedef {{ code: string, message: string, mayHaveRun?: boolean }} ErrorBody */

const MAX_NAME_LENGTH = 1024;

/** Why a call or a subscription has failed. */
export class PageError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   * @param {boolean} [mayHaveRun]
   */
  constructor(code, message, mayHaveRun = false) {
    super(message);
    this.name = 'PageError';
    /** The error code, such as `forbidden` or `outcome_unknown`. */
    this.code = code;
    /** Whether the request may have run, or the publication may have been sent. If not, the call is safe to repeat. */
    this.mayHaveRun = mayHaveRun;
  }
}

/**
 * @param {ListenOptions} listener
 * @param {PageError} error
 */
export function reportTo({ onError = console.error }, error) {
  onError(error);
}

/**
 * Keeps an exception of the application from harming its other listeners.
 * @param {() => void} callback
 */
export function guard(callback) {
  try {
    callback();
  } catch (error) {
    console.error(error);
  }
}

/**
 * @param {unknown} error
 * @param {boolean} idempotent
 */
export function isWorthRepeating(error, idempotent) {
  if (!(error instanceof PageError)) return false;
  return error.code === 'busy' || error.code === 'not_connected' || (idempotent && error.code === 'outcome_unknown');
}

export function closedError() {
  return new PageError('not_connected', 'the page has closed the room');
}

/** @param {ErrorBody} body */
export function toError({ code, message, mayHaveRun }) {
  return new PageError(code, message, mayHaveRun);
}

/** @param {string} name */
export function checkName(name) {
  if (typeof name !== 'string') throw new TypeError(`a topic or name must be a string, and not of the type ${typeof name}`);
  if (name.length > MAX_NAME_LENGTH) throw new RangeError(`a topic or name of ${name.length} characters is too long; shorten it`);
}
