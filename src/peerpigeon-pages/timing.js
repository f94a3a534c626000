const MAX_DURATION_MS = 86_400_000;
const MAX_BACKOFF_MS = 10_000;

/**
 * @param {string} option
 * @param {number} ms
 */
export function checkDuration(option, ms) {
  if (ms > 0 && ms <= MAX_DURATION_MS) return ms;
  throw new RangeError(`${option} is ${ms}; it must be positive and at most ${MAX_DURATION_MS}`);
}

/** @param {number} timeoutMs */
export function deadlineAfter(timeoutMs) {
  return performance.now() + checkDuration('timeoutMs', timeoutMs);
}

/** @param {number} deadline */
export function timeUntil(deadline) {
  return Math.max(0, deadline - performance.now());
}

/**
 * An exponential backoff with jitter, so that the pages of a replica do not all return at once.
 * @param {number} failures
 */
export function backoff(failures) {
  return Math.min(250 * 2 ** failures, MAX_BACKOFF_MS) * (0.5 + Math.random() / 2);
}

/** @param {number} ms */
export function sleep(ms) {
  return new Promise(resolve => setTimeout(resolve, ms));
}
