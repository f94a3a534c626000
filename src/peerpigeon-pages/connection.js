import * as signalR from '@microsoft/signalr';
import { PageError, closedError, toError } from './errors.js';
import { backoff, timeUntil } from './timing.js';

/** @import { ConnectOptions, Network, StatusType } from './client.js' */
/** @import { ErrorBody } from './errors.js' */

const JOIN_TIMEOUT_MS = 20_000;

// The server enforces a call's deadline, and its answer still has to travel.
const REPLY_MARGIN_MS = 2000;

// A connection that has lasted this long resets the backoff.
const STABLE_MS = 5000;

/** @typedef {{ send: () => void, fail: (error: PageError) => void }} WaitingCall */

/**
 * @typedef {object} ConnectionEvents
 * @property {(network: Network) => void} joined
 * @property {(type: StatusType, message: string, code?: string) => void} changed
 * @property {(pattern: string, topic: string, value: any, user: string | null, fromName: string | null) => void} message
 * @property {(pattern: string) => void} gap
 * @property {(kind: string, name: string, value: any) => void} value
 * @property {(kind: string, name: string, error: ErrorBody) => void} failed
 * @property {(joined: string[], left: string[]) => void} presence
 */

/** Keeps one SignalR connection to any replica. SignalR's own reconnection gives up, and does not cover the first attempt. */
export class Connection {
  isClosed = false;
  /** @type {string | null} */
  user = null;
  /** @type {signalR.HubConnection | null} The connection that has joined the room. */
  hub = null;

  #url;
  #options;
  #events;
  #maxValueBytes = 0;
  #lastReport = '';
  #isRefused = false;
  /** @type {Set<WaitingCall>} */
  #waiting = new Set();
  #listening = new AbortController();
  #endAttempt = () => {};
  #endPause = () => {};

  /**
   * @param {string} url
   * @param {ConnectOptions} options
   * @param {ConnectionEvents} events
   */
  constructor(url, options, events) {
    this.#url = new URL(url, globalThis.document?.baseURI);
    this.#url.searchParams.set('room', options.room ?? '');
    this.#options = options;
    this.#events = events;

    // A connection that has lost its network is otherwise noticed only at its timeout.
    const { signal } = this.#listening;
    globalThis.addEventListener?.('offline', () => this.#endAttempt(), { signal });
    globalThis.addEventListener?.('online', () => this.#endPause(), { signal });
    globalThis.document?.addEventListener('visibilitychange', () => this.#endPause(), { signal });
    void this.#run();
  }

  get isJoined() {
    return this.hub !== null;
  }

  /**
   * Makes a call once. Calls that wait for a connection keep their order.
   * @param {string} method
   * @param {string} json The value, whose size is checked here, because SignalR would disconnect the page.
   * @param {number} deadline
   * @param {() => unknown[]} createArguments
   * @returns {Promise<any>}
   */
  call(method, json, deadline, createArguments) {
    return new Promise((resolve, reject) => {
      const send = () => this.#invoke(method, json, deadline, createArguments()).then(resolve, reject);
      if (this.hub) void send();
      else if (this.isClosed) reject(closedError());
      else this.#wait(deadline, send, reject);

      // The user may have signed in since the last refusal, so the call does not wait for the backoff.
      if (this.#isRefused) this.#endPause();
    });
  }

  close() {
    this.isClosed = true;
    this.hub = null;
    this.#failWaiting(closedError());
    this.#listening.abort();
    this.#endAttempt();
    this.#endPause();
  }

  async #run() {
    let failures = 0;
    while (!this.isClosed) {
      const startedAt = performance.now();
      const hadJoined = await this.#attempt();
      failures = hadJoined && performance.now() - startedAt > STABLE_MS ? 0 : failures + 1;
      if (!this.isClosed) await this.#pause(backoff(failures));
    }
  }

  /** @param {number} ms */
  async #pause(ms) {
    const { promise, resolve } = Promise.withResolvers();
    const timer = setTimeout(resolve, ms);
    this.#endPause = () => resolve(undefined);
    await promise;
    clearTimeout(timer);
  }

  /** @returns {Promise<boolean>} Whether it had joined, once the connection is of no further use. */
  #attempt() {
    const hub = this.#createHub();
    const { promise, resolve } = Promise.withResolvers();
    const timer = setTimeout(() => drop(), JOIN_TIMEOUT_MS);
    let isOver = false;

    const end = (/** @type {ErrorBody} */ reason) => {
      if (isOver) return;
      isOver = true;
      clearTimeout(timer);
      resolve(this.hub === hub);
      this.hub = null;
      this.#onEnded(reason);
    };
    const drop = () => {
      const outcome = this.hub === hub ? 'has ended' : 'has failed';
      end({ code: 'not_connected', message: `the connection to ${this.#url.origin}${this.#url.pathname} ${outcome}; trying again` });
      void hub.stop();
    };
    this.#endAttempt = drop;

    hub.on('joined', (user, maxValueBytes, network) => {
      clearTimeout(timer);
      if (!isOver) this.#onJoined(hub, user, maxValueBytes, network);
    });
    hub.on('closed', end);
    // A replica that stops still answers the calls that it has, and then closes the connection.
    hub.on('leaving', () => end({ code: 'not_connected', message: 'the page is moving to another replica' }));
    for (const name of /** @type {const} */ (['message', 'gap', 'value', 'failed', 'presence'])) {
      hub.on(name, (...values) => {
        if (!isOver) Reflect.apply(this.#events[name], undefined, values);
      });
    }

    hub.onclose(drop);
    hub.start().catch(drop);
    return promise;
  }

  // A negotiation would need the same replica for two requests.
  #createHub() {
    return new signalR.HubConnectionBuilder()
      .withUrl(this.#url.href, {
        transport: signalR.HttpTransportType.WebSockets,
        skipNegotiation: true,
        accessTokenFactory: () => this.#getToken(),
      })
      .configureLogging(signalR.LogLevel.None)
      .build();
  }

  async #getToken() {
    try {
      return await this.#options.accessTokenFactory?.() ?? '';
    } catch (error) {
      // SignalR would report only that the connection has failed.
      console.error(error);
      throw error;
    }
  }

  /**
   * @param {signalR.HubConnection} hub
   * @param {string} user
   * @param {number} maxValueBytes
   * @param {Network} network
   */
  #onJoined(hub, user, maxValueBytes, network) {
    this.hub = hub;
    this.user = user;
    this.#maxValueBytes = maxValueBytes;
    this.#isRefused = false;
    this.#events.joined(network);
    for (const call of this.#waiting) call.send();
    this.#report('connected', 'the page is in the room');
  }

  /** @param {ErrorBody} reason */
  #onEnded(reason) {
    if (this.isClosed) return;
    this.#isRefused = reason.code === 'unauthorized' || reason.code === 'forbidden';
    if (this.#isRefused) this.#failWaiting(toError(reason));
    if (reason.code === 'not_connected') this.#report('disconnected', reason.message);
    else this.#report('error', reason.message, reason.code);
  }

  /** @param {PageError} error */
  #failWaiting(error) {
    for (const call of this.#waiting) call.fail(error);
  }

  /** @type {ConnectionEvents['changed']} */
  #report(type, message, code) {
    const report = `${type} ${code}`;
    if (report === this.#lastReport) return;
    this.#lastReport = report;
    this.#events.changed(type, message, code);
  }

  /**
   * @param {number} deadline
   * @param {() => unknown} send
   * @param {(error: PageError) => void} reject
   */
  #wait(deadline, send, reject) {
    const timer = setTimeout(() => call.fail(new PageError('not_connected', 'the page was not connected before the deadline')), timeUntil(deadline));
    const stopWaiting = () => {
      clearTimeout(timer);
      this.#waiting.delete(call);
    };
    /** @type {WaitingCall} */
    const call = {
      send() {
        stopWaiting();
        send();
      },
      fail(error) {
        stopWaiting();
        reject(error);
      },
    };
    this.#waiting.add(call);
  }

  /**
   * @param {string} method
   * @param {string} json
   * @param {number} deadline
   * @param {unknown[]} values
   */
  async #invoke(method, json, deadline, values) {
    const bytes = new TextEncoder().encode(json).length;
    if (bytes > this.#maxValueBytes) {
      throw new PageError('too_large', `the value has ${bytes} bytes, and the limit is ${this.#maxValueBytes}; split it, or raise MaxValueBytes`);
    }

    const { promise, resolve, reject } = Promise.withResolvers();
    const giveUp = (/** @type {string} */ cause) => reject(new PageError('outcome_unknown', `${cause}, so the call may have run`, true));
    const timer = setTimeout(giveUp, timeUntil(deadline) + REPLY_MARGIN_MS, 'the server did not answer');
    this.hub?.invoke(method, ...values).then(resolve, error => giveUp(`the answer is missing (${error?.message ?? error})`));
    const result = await promise.finally(() => clearTimeout(timer));
    if (result.error) throw toError(result.error);
    return result.value;
  }
}
