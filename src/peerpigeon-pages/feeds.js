import { checkName, closedError, guard, isWorthRepeating, reportTo, toError } from './errors.js';
import { backoff, sleep } from './timing.js';

/** @import { Message } from './client.js' */
/** @import { Connection } from './connection.js' */
/** @import { PageError } from './errors.js' */

const SILENT_RETRIES = 3;

/**
 * @typedef {object} Listener
 * @property {() => void} [onOpen] The server has confirmed the subscription, at first or after a reconnection.
 * @property {(message: Message) => void} [onMessage]
 * @property {() => void} [onGap]
 * @property {(value: any) => void} [onValue]
 * @property {(error: PageError) => void} [onError]
 * @property {() => void} [onEnd]
 */

/**
 * @typedef {object} Feed
 * @property {string} kind
 * @property {string} name
 * @property {Set<Listener>} listeners
 * @property {boolean} isOpen
 * @property {string} [json] The last value. Each listener gets its own copy.
 * @property {PageError} [error]
 */

/** The page's subscriptions and watches. Its listeners share one for each pattern or name. */
export class Feeds {
  /** @type {Map<string, Feed>} */
  #feeds = new Map();
  #connection;

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /**
   * @param {string} kind
   * @param {string} name
   * @param {Listener} listener
   * @returns {() => void}
   */
  listen(kind, name, listener) {
    checkName(name);
    if (this.#connection.isClosed) throw closedError();
    const feed = this.#find(kind, name) ?? this.#create(kind, name);
    feed.listeners.add(listener);

    // No listener runs before this function has returned.
    queueMicrotask(() => {
      if (feed.listeners.has(listener)) catchUp(feed, listener);
    });
    return () => this.#remove(feed, listener);
  }

  reopen() {
    for (const feed of this.#feeds.values()) void this.#open(feed);
  }

  clear() {
    for (const feed of this.#feeds.values()) notify(feed, listener => this.#remove(feed, listener));
  }

  /**
   * @param {string} pattern
   * @param {Message} message
   */
  onMessage(pattern, message) {
    notify(this.#find('topic', pattern), listener => listener.onMessage?.(message));
  }

  /** @param {string} pattern */
  onGap(pattern) {
    notify(this.#find('topic', pattern), listener => listener.onGap?.());
  }

  /**
   * @param {string} kind
   * @param {string} name
   * @param {unknown} value
   */
  onValue(kind, name, value) {
    const feed = this.#find(kind, name);
    if (!feed) return;
    const json = JSON.stringify(value);
    feed.json = json;
    feed.error = undefined;
    notify(feed, listener => listener.onValue?.(JSON.parse(json)));
  }

  /**
   * @param {string[]} joined
   * @param {string[]} left
   */
  onPresence(joined, left) {
    const json = this.#find('presence', '')?.json;
    if (json === undefined) return;
    const users = new Set([...JSON.parse(json), ...joined]);
    for (const user of left) users.delete(user);
    this.onValue('presence', '', [...users].toSorted());
  }

  /**
   * @param {string} kind
   * @param {string} name
   * @param {PageError} error
   */
  onFailed(kind, name, error) {
    const feed = this.#find(kind, name);
    if (!feed || feed.error?.message === error.message) return;
    feed.error = error;
    notify(feed, listener => reportTo(listener, error));
  }

  /**
   * @param {string} kind
   * @param {string} name
   */
  #find(kind, name) {
    return this.#feeds.get(`${kind} ${name}`);
  }

  /**
   * @param {string} kind
   * @param {string} name
   */
  #create(kind, name) {
    /** @type {Feed} */
    const feed = { kind, name, listeners: new Set(), isOpen: false };
    this.#feeds.set(`${kind} ${name}`, feed);
    void this.#open(feed);
    return feed;
  }

  /**
   * @param {Feed} feed
   * @param {Listener} listener
   */
  #remove(feed, listener) {
    if (!feed.listeners.delete(listener)) return;
    listener.onEnd?.();
    if (feed.listeners.size > 0) return;
    this.#feeds.delete(`${feed.kind} ${feed.name}`);
    // A connection that has failed has no subscriptions either.
    this.#connection.hub?.send('Unsubscribe', feed.kind, feed.name).catch(() => {});
  }

  /**
   * @param {Feed} feed
   * @param {number} [failures]
   */
  async #open(feed, failures = 0) {
    const { hub } = this.#connection;
    const isWanted = () => this.#connection.hub === hub && this.#find(feed.kind, feed.name) === feed;
    feed.isOpen = false;
    if (!hub) return;

    // If the connection fails, the next one opens the feed.
    const result = await hub.invoke('Subscribe', feed.kind, feed.name).catch(() => null);
    if (!result || !isWanted()) return;
    if (!result.error) {
      feed.isOpen = true;
      if (feed.kind === 'topic') feed.error = undefined;
      notify(feed, listener => listener.onOpen?.());
      return;
    }

    const error = toError(result.error);
    if (!isWorthRepeating(error, false) || failures >= SILENT_RETRIES) this.onFailed(feed.kind, feed.name, error);

    // A limit or the network's policy can change without a reconnection.
    await sleep(backoff(failures));
    if (isWanted()) void this.#open(feed, failures + 1);
  }
}

/**
 * Tells a new listener what the feed's others know.
 * @param {Feed} feed
 * @param {Listener} listener
 */
function catchUp({ isOpen, json, error }, listener) {
  if (error) guard(() => reportTo(listener, error));
  else if (json !== undefined) guard(() => listener.onValue?.(JSON.parse(json)));
  else if (isOpen) guard(() => listener.onOpen?.());
}

/**
 * @param {Feed | undefined} feed
 * @param {(listener: Listener) => void} call
 */
function notify(feed, call) {
  // A listener that another one adds now catches up by itself.
  for (const listener of Array.from(feed?.listeners ?? [])) {
    if (feed?.listeners.has(listener)) guard(() => call(listener));
  }
}
