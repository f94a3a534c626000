import { PageError, guard, reportTo } from './errors.js';
import { backoff, checkDuration, sleep } from './timing.js';

/** @import { ListenOptions, LiveOptions, Message } from './client.js' */

const DEFAULT_REFRESH_MS = 30_000;
const RELOAD_PAUSE_MS = 250;
const MAX_MESSAGES_DURING_LOAD = 10_000;

/**
 * Loads one snapshot at a time, and another one if something has happened meanwhile.
 * @template State
 */
export class LiveView {
  #source;
  #show;
  #options;
  /** @type {{ state: State } | null} */
  #shown = null;
  /** @type {Message[] | null} The messages that have arrived since the request for the snapshot. */
  #duringLoad = null;
  #isLoading = false;
  #isStale = false;
  #isStopped = false;
  #failures = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /**
   * @param {{ load: () => Promise<State>, isConnected: () => boolean }} source
   * @param {(state: State) => void} show
   * @param {ListenOptions & LiveOptions<State>} options
   */
  constructor(source, show, options) {
    this.#source = source;
    this.#show = show;
    this.#options = { ...options, refreshMs: checkDuration('refreshMs', options.refreshMs ?? DEFAULT_REFRESH_MS) };
  }

  reload() {
    this.#isStale = true;
    if (!this.#isLoading) void this.#run();
  }

  /** @param {Message} message */
  onMessage(message) {
    if (!this.#options.apply || (this.#duringLoad?.length ?? 0) >= MAX_MESSAGES_DURING_LOAD) {
      this.reload();
      return;
    }

    this.#duringLoad?.push(message);
    if (this.#shown) this.#update(this.#apply(this.#shown.state, message));
  }

  stop() {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  async #run() {
    clearTimeout(this.#timer);
    this.#isLoading = true;
    while (this.#isStale && !this.#isStopped) {
      this.#isStale = false;
      await this.#loadOnce();
      await sleep(RELOAD_PAUSE_MS);
    }

    this.#isLoading = false;
    if (this.#isStopped) return;

    // Nobody can report a change whose publisher crashed before it had sent the message. The jitter spreads the pages of a deployment.
    const refresh = this.#options.refreshMs * (0.75 + Math.random() / 4);
    this.#timer = setTimeout(() => this.reload(), this.#failures > 0 ? backoff(this.#failures) : refresh);
  }

  async #loadOnce() {
    /** @type {Message[]} */
    const messages = [];
    this.#duringLoad = messages;
    try {
      /** @type {State} */
      let state = await this.#source.load();
      for (const message of messages) state = this.#apply(state, message);

      // After a failure, showing the state again tells the application that the view is right.
      const isKnown = this.#shown && JSON.stringify(state) === JSON.stringify(this.#shown.state);
      if (!isKnown || this.#failures > 0) this.#update(state);
      this.#failures = 0;
    } catch (error) {
      this.#failures++;
      // The event statusChanged reports a missing connection.
      if (error instanceof PageError && this.#source.isConnected() && !this.#isStopped) guard(() => reportTo(this.#options, error));
    } finally {
      this.#duringLoad = null;
    }
  }

  /**
   * @param {State} state
   * @param {Message} message
   */
  #apply(state, message) {
    try {
      return this.#options.apply?.(state, message) ?? state;
    } catch (error) {
      console.error(error);
      this.reload();
      return state;
    }
  }

  /** @param {State} state */
  #update(state) {
    this.#shown = { state };
    if (!this.#isStopped) guard(() => this.#show(state));
  }
}
