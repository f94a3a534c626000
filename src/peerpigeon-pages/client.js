// The gateway serves the modules of this package joined into one. Each import must therefore be one line, and each top-level name unique.
import { Connection } from './connection.js';
import { checkName, guard, isWorthRepeating, toError } from './errors.js';
import { Feeds } from './feeds.js';
import { LiveView } from './live-view.js';
import { backoff, deadlineAfter, sleep, timeUntil } from './timing.js';

export { PageError } from './errors.js';

/** @import { PageError } from './errors.js' */

const DEFAULT_TIMEOUT_MS = 10_000;

/**
 * @typedef {object} ConnectOptions
 * @property {string} [room] The room. Without it, the page joins the server's declared mesh.
 * @property {() => string | Promise<string>} [accessTokenFactory] Supplies a bearer token for each connection. A cookie needs nothing.
 */

/**
 * @typedef {object} Network
 * @property {string | null} networkName The room's active network, or null before the first connection.
 * @property {string | null} originalNetworkName Its home network.
 * @property {boolean} isInFallbackMode Whether it has fallen back to the global network.
 */

/** @typedef {'connected' | 'disconnected' | 'error' | 'network'} StatusType */

/**
 * The event `statusChanged`. `disconnected` means that the server cannot be reached, and `error` that it refuses the page, for the reason
 * in `code`. After either, the page keeps trying. `fallbackMode` is PeerPigeon 1.1.3's name for `isInFallbackMode` in this event.
 * @typedef {Network & { type: StatusType, message: string, fallbackMode: boolean, code?: string }} StatusChange
 */

/**
 * @template [T=any]
 * @typedef {object} Message
 * @property {string} topic
 * @property {T} value
 * @property {string | null} user The user of the page that has published it, or null if a member of the network has.
 * @property {string | null} fromName The name that the publishing member claims. For a page's message, that is its server.
 */

/**
 * @typedef {object} ListenOptions
 * @property {(error: PageError) => void} [onError] Gets refusals and failures. By default they go to the console.
 */

/**
 * @template [State=any]
 * @typedef {object} LiveOptions
 * @property {unknown} [request] The value of the request for the snapshot.
 * @property {(state: State, message: Message) => State} [apply] Applies a message to the state, in place of a new snapshot. It must ignore a
 *   change that the state has already, for example by a version number.
 * @property {number} [refreshMs] The longest time between two snapshots. The default is 30 seconds.
 */

/**
 * @typedef {object} CallOptions
 * @property {number} [timeoutMs] The deadline, including any wait for a connection. The default is 10 seconds.
 * @property {boolean} [idempotent] Whether a request may be repeated although it may have run.
 */

/**
 * Joins a room. It returns at once, and keeps connecting in the background until the room is closed.
 * @param {string} url The path of `MapPeerPigeonPages`, such as `/pages`.
 * @param {ConnectOptions} [options]
 */
export function connect(url, options = {}) {
  return new Room(url, options);
}

/** A page's place in a room. Its subscriptions survive reconnections, and each function that starts one returns a function that ends it. */
export class Room {
  /** @type {Connection} */
  #connection;
  /** @type {Feeds} */
  #feeds;
  /** @type {Set<(change: StatusChange) => void>} */
  #statusListeners = new Set();
  /** @type {Network} */
  #network = { networkName: null, originalNetworkName: null, isInFallbackMode: false };

  /**
   * @param {string} url
   * @param {ConnectOptions} [options]
   */
  constructor(url, options = {}) {
    this.#connection = new Connection(url, options, {
      joined: network => this.#onJoined(network),
      changed: (type, message, code) => this.#emit(type, message, code),
      message: (pattern, topic, value, user, fromName) => this.#feeds.onMessage(pattern, { topic, value, user, fromName }),
      gap: pattern => this.#feeds.onGap(pattern),
      value: (kind, name, value) => kind === 'status' ? this.#onNetwork(value) : this.#feeds.onValue(kind, name, value),
      failed: (kind, name, error) => this.#feeds.onFailed(kind, name, toError(error)),
      presence: (joined, left) => this.#feeds.onPresence(joined, left),
    });
    this.#feeds = new Feeds(this.#connection);
  }

  get networkName() {
    return this.#network.networkName;
  }

  get originalNetworkName() {
    return this.#network.originalNetworkName;
  }

  get isInFallbackMode() {
    return this.#network.isInFallbackMode;
  }

  /** @returns {Network & { connected: boolean, user: string | null }} The status, with the user as the server names them. */
  getStatus() {
    return { ...this.#network, connected: this.#connection.isJoined, user: this.#connection.user };
  }

  /**
   * @param {'statusChanged'} event
   * @param {(change: StatusChange) => void} listener
   */
  on(event, listener) {
    if (event !== 'statusChanged') throw new TypeError(`there is no event '${event}'; use 'statusChanged', or subscribe to a topic`);
    this.#statusListeners.add(listener);
  }

  /**
   * @param {'statusChanged'} event
   * @param {(change: StatusChange) => void} listener
   */
  off(event, listener) {
    if (event === 'statusChanged') this.#statusListeners.delete(listener);
  }

  /**
   * Receives the publications on a topic or pattern. `onGap` reports that some may have been lost, for example during a reconnection.
   * @template [T=any]
   * @param {string} pattern
   * @param {(message: Message<T>) => void} onMessage
   * @param {ListenOptions & { onGap?: () => void }} [options]
   */
  subscribe(pattern, onMessage, { onGap, onError } = {}) {
    let wasOpen = false;
    const onOpen = () => {
      const isReopened = wasOpen;
      wasOpen = true;
      if (isReopened) onGap?.();
    };
    return this.#feeds.listen('topic', pattern, { onOpen, onMessage, onGap, onError });
  }

  /**
   * Publishes a value. It resolves when the server has queued it, which does not mean that anyone has received it.
   * @param {string} topic
   * @param {unknown} [value]
   * @param {Pick<CallOptions, 'timeoutMs'>} [options]
   * @returns {Promise<void>}
   */
  async publish(topic, value, { timeoutMs = DEFAULT_TIMEOUT_MS } = {}) {
    const json = toJson(topic, value);
    await this.#connection.call('Publish', json, deadlineAfter(timeoutMs), () => [topic, JSON.parse(json)]);
  }

  /**
   * Sends a request to any handler of a topic, and resolves with its reply. One that has not run is repeated until its deadline.
   * @template [Reply=any]
   * @param {string} topic
   * @param {unknown} [value]
   * @param {CallOptions} [options]
   * @returns {Promise<Reply>}
   */
  async ask(topic, value, { timeoutMs = DEFAULT_TIMEOUT_MS, idempotent = false } = {}) {
    const json = toJson(topic, value);
    const deadline = deadlineAfter(timeoutMs);
    const createArguments = () => [topic, JSON.parse(json), Math.max(1, Math.ceil(timeUntil(deadline))), idempotent];
    for (let failures = 0; ; failures++) {
      try {
        return await this.#connection.call('Ask', json, deadline, createArguments);
      } catch (error) {
        const delay = backoff(failures);
        if (!isWorthRepeating(error, idempotent) || this.#connection.isClosed || delay >= timeUntil(deadline)) throw error;
        await sleep(delay);
      }
    }
  }

  /**
   * Shows the value of a document, map, set or counter, and each change. A document that does not exist is null.
   * @template [T=any]
   * @param {'document' | 'map' | 'set' | 'counter'} kind
   * @param {string} name
   * @param {(value: T) => void} show
   * @param {ListenOptions} [options]
   */
  watch(kind, name, show, { onError } = {}) {
    return this.#feeds.listen(kind, name, { onValue: show, onError });
  }

  /**
   * Shows the users who have a page in the room, at any replica, and each change.
   * @param {(users: string[]) => void} show
   * @param {ListenOptions} [options]
   */
  presence(show, { onError } = {}) {
    return this.#feeds.listen('presence', '', { onValue: show, onError });
  }

  /**
   * Keeps a view right. It subscribes, asks for a snapshot, and asks again after each message, gap or reconnection, and periodically.
   * @template [State=any]
   * @param {string} pattern The topics that announce changes.
   * @param {string} snapshotTopic The topic whose handler replies with the whole state.
   * @param {(state: State) => void} show
   * @param {ListenOptions & LiveOptions<State>} [options]
   */
  live(pattern, snapshotTopic, show, options = {}) {
    checkName(snapshotTopic);
    const source = {
      load: () => this.ask(snapshotTopic, options.request, { idempotent: true }),
      isConnected: () => this.#connection.isJoined,
    };
    const view = new LiveView(source, show, options);
    return this.#feeds.listen('topic', pattern, {
      onOpen: () => view.reload(),
      onGap: () => view.reload(),
      onMessage: message => view.onMessage(message),
      onError: options.onError,
      onEnd: () => view.stop(),
    });
  }

  /** Leaves the room, and ends its subscriptions. */
  close() {
    this.#connection.close();
    this.#feeds.clear();
  }

  /** @param {Network} network */
  #onJoined(network) {
    this.#feeds.reopen();
    if (this.#network.networkName === null) this.#network = network;
    else this.#onNetwork(network);
  }

  /** @param {Network} network */
  #onNetwork(network) {
    if (JSON.stringify(network) === JSON.stringify(this.#network)) return;
    this.#network = network;
    this.#emit('network', `the room is in the network '${network.networkName}'`);
  }

  /**
   * @param {StatusType} type
   * @param {string} message
   * @param {string} [code]
   */
  #emit(type, message, code) {
    if (type === 'error' && this.#statusListeners.size === 0) console.error(`The server refuses this page: ${message}`);
    const change = { type, message, code, ...this.#network, fallbackMode: this.#network.isInFallbackMode };
    for (const listener of this.#statusListeners) guard(() => listener(change));
  }
}

/**
 * @param {string} topic
 * @param {unknown} value
 */
function toJson(topic, value) {
  checkName(topic);
  return JSON.stringify(value) ?? 'null';
}
