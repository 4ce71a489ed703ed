import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { TaosError, type Account, type Clock, type MqttBroker } from '@tdnode/common';
import type * as Library from 'mqtt';
import type { Message } from '../message.ts';
import { brokerError, credentialsOf, openSocket } from './endpoint.ts';
import { Inbox } from './inbox.ts';
import { PacketSplitter } from './packet-splitter.ts';
import { RetainedFilter } from './retained-filter.ts';

const CONNECT_TIMEOUT_MS = 10_000;
/** How long the broker may take to read the last acknowledgements and close. */
const CLOSE_TIMEOUT_MS = 2000;
const KEEPALIVE_SECONDS = 20;
const SESSION_SECONDS = 14 * 86_400;
/** Unacknowledged messages, with MQTT 5. Unless this is stated, mosquitto sends only 20. */
const RECEIVE_MAXIMUM = 32_768;
/** The fixed header of PUBACK. Without a reason code, it is the same in both versions. */
const PUBACK = 0x4002;
/** Likewise for QoS 2. The library answers the PUBREL that follows. */
const PUBREC = 0x5002;
/** The broker has closed the connection without giving a reason. */
const CLOSED = Object.assign(new Error('it closed the connection'), { code: 'ECONNRESET' });
/** How brokers turn down MQTT 5: with the code of either version, or by closing. */
const UNSUPPORTED_VERSION: ReadonlySet<unknown> = new Set([1, 132, 'ECONNRESET']);

/** What `Connection.open` needs. */
export interface ConnectionOptions {
  readonly broker: MqttBroker;
  readonly clientId: string;
  /** Whether the session outlives the connection. */
  readonly isPersistent: boolean;
  readonly account: Account;
  readonly clock: Clock;
  /** Ends all waiting. Messages can still be acknowledged until `close`. */
  readonly signal: AbortSignal;
}

/** One connection to a broker, whose messages are taken and acknowledged in batches. */
export class Connection {
  readonly version: 4 | 5;
  readonly #options: ConnectionOptions;
  readonly #socket: Socket;
  /** What the library reads and writes: all but the messages. */
  readonly #control: Duplex;
  readonly #client: Library.MqttClient;
  readonly #splitter: PacketSplitter;
  readonly #inbox: Inbox;
  readonly #retained = new RetainedFilter();
  readonly #ended = new AbortController();
  readonly #onAbort = (): void => this.#end(this.#options.signal.reason);
  #accepted: Library.IConnackPacket | undefined;
  /** Whether nothing has arrived or been stored since `subscribe` last looked. */
  #isQuiet = false;
  #isStoring = false;
  #wake: (() => void) | undefined;

  /** Resolves once the broker has accepted the client. Throws TaosError. The caller closes it. */
  static async open(options: ConnectionOptions): Promise<Connection> {
    const { version } = options.broker;
    try {
      return await Connection.#open(options, version ?? 5);
    } catch (error) {
      const code = ((error as Error).cause as { code?: unknown } | undefined)?.code;
      if (version !== undefined || !UNSUPPORTED_VERSION.has(code)) throw error;
      return Connection.#open(options, 4);
    }
  }

  static async #open(options: ConnectionOptions, version: 4 | 5): Promise<Connection> {
    const library = await import('mqtt');
    let connection: Connection | undefined;
    try {
      connection = new Connection(library, await openSocket(options.broker), version, options);
      while (connection.#accepted === undefined) await connection.#nextEvent();
      return connection;
    } catch (error) {
      await connection?.close();
      throw error instanceof TaosError ? error : brokerError(options.broker, error);
    }
  }

  private constructor(
    library: typeof Library,
    socket: Socket,
    version: 4 | 5,
    options: ConnectionOptions,
  ) {
    this.version = version;
    this.#options = options;
    this.#socket = socket.setNoDelay(true);
    this.#inbox = new Inbox(options.account);
    this.#control = new Duplex({
      read: () => {},
      writev: (parts, done) => {
        socket.write(Buffer.concat(parts.map(({ chunk }) => chunk as Buffer)));
        done();
      },
    });
    this.#splitter = new PacketSplitter(version, {
      message: (message, heldBytes) =>
        this.#inbox.add(message.isRetained ? this.#retained.classify(message) : message, heldBytes),
      control: (packet) => void this.#control.push(packet),
    });
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', (error) => this.#end(error));
    socket.on('close', () => this.#end(CLOSED));
    this.#client = new library.MqttClient(() => this.#control, clientOptions(options, version));
    this.#client.on('error', (error) => this.#end(error));
    this.#client.on('connect', (packet) => {
      this.#accepted = packet;
      this.#wake?.();
    });
    this.#client.on('disconnect', ({ reasonCode = 0 }) => {
      const reasons: Record<number, string> = library.ReasonCodes;
      this.#end(`it closed the connection: ${reasons[reasonCode] || `code ${reasonCode}`}`);
    });
    this.#tolerateLatePings();
    if (options.signal.aborted) this.#onAbort();
    else options.signal.addEventListener('abort', this.#onAbort);
  }

  /** Aborted, with a TaosError as its reason, once no more messages will be taken. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Whether the broker had a session for this client. */
  get isResumed(): boolean {
    return this.#accepted!.sessionPresent;
  }

  /**
   * Calls back once the broker has agreed, with a warning if it promises less than was asked for. A
   * refusal ends the connection. A session's messages may come first, so go on taking them.
   */
  subscribe(filter: string, qos: 0 | 1, onGranted: (warning: string | undefined) => void): void {
    const send = (): void => this.#subscribe(filter, qos, onGranted);
    if (this.version === 5 || !this.isResumed) return send();
    const hasBeenQuiet = (): boolean => {
      const wasQuiet = this.#isQuiet;
      this.#isQuiet = this.#inbox.isEmpty && !this.#isStoring;
      return wasQuiet;
    };
    hasBeenQuiet();
    this.#retained.afterQueue(hasBeenQuiet, send);
  }

  /** Resolves once the broker has removed the filters, or the connection is closed. */
  async unsubscribe(filters: readonly string[]): Promise<void> {
    if (filters.length > 0)
      await new Promise((resolve) => this.#client.unsubscribe([...filters], resolve));
  }

  #subscribe(filter: string, qos: 0 | 1, onGranted: (warning: string | undefined) => void): void {
    if (this.version === 4) this.#retained.expectReplay();
    const { broker, isPersistent } = this.#options;
    // With MQTT 5: no retained messages, and no retain flag on live ones.
    this.#client.subscribe(filter, { qos, rh: 2, rap: false }, (error, granted) => {
      if (this.ended.aborted) return;
      if (error) return this.#end(`it refused the subscription to ${filter}: ${error.message}`);
      const loss = 'so messages are lost while the source is not connected';
      if (granted![0]!.qos < qos) onGranted(`broker ${broker.name} grants only QoS 0, ${loss}`);
      else if (isPersistent && qos > 0 && this.#accepted!.properties?.sessionExpiryInterval === 0)
        onGranted(`broker ${broker.name} keeps no session, ${loss}`);
      else onGranted(undefined);
    });
  }

  get hasMessages(): boolean {
    return !this.#inbox.isEmpty;
  }

  /** Makes a waiting `take` return. */
  wake(): void {
    this.#wake?.();
  }

  /** Waits for the next batch of messages, and may return none. Throws the reason of `ended`. */
  async take(): Promise<Message[]> {
    if (this.#inbox.isEmpty) await this.#nextEvent();
    this.ended.throwIfAborted();
    if (this.#inbox.isEmpty) return [];
    this.#isStoring = true;
    const messages = this.#inbox.take();
    this.#regulate();
    return messages;
  }

  /** Batches must be acknowledged in the order in which they were taken (MQTT-4.6.0-2). */
  acknowledge(messages: readonly Message[]): void {
    this.#isStoring = false;
    const packets = Buffer.allocUnsafe(4 * messages.length);
    let end = 0;
    for (const { id, qos } of messages)
      if (id !== 0) end = packets.writeUInt32BE(((qos === 2 ? PUBREC : PUBACK) << 16) | id, end);
    if (end > 0) this.#socket.write(packets.subarray(0, end));
  }

  /** Lets the broker close first: closing with unread data could discard acknowledgements. */
  async close(): Promise<void> {
    this.#options.signal.removeEventListener('abort', this.#onAbort);
    this.#end('the connection is closed');
    const socket = this.#socket;
    const isOpen = this.#client.connected && !socket.destroyed;
    this.#client.end(!isOpen);
    if (isOpen) {
      const timer = setTimeout(() => socket.destroy(), CLOSE_TIMEOUT_MS);
      await new Promise((resolve) => socket.resume().once('close', resolve));
      clearTimeout(timer);
    }
    socket.destroy();
    this.#control.destroy();
  }

  #receive(chunk: Buffer): void {
    if (this.ended.aborted) return;
    this.#isQuiet = false;
    try {
      this.#splitter.push(chunk, this.#options.clock.now());
    } catch (error) {
      this.#end(error);
    }
    this.#regulate();
    this.#wake?.();
  }

  #regulate(): void {
    this.#inbox.charge(this.#splitter.heldBytes);
    if (this.#inbox.isFull) this.#socket.pause();
    else this.#socket.resume();
  }

  /**
   * The response to a ping waits behind the messages, so it is not required while those arrive or
   * are left unread.
   */
  #tolerateLatePings(): void {
    let bytesRead = 0;
    this.#client.on('packetsend', ({ cmd }) => {
      if (cmd !== 'pingreq') return;
      if (this.#socket.isPaused() || this.#socket.bytesRead > bytesRead)
        this.#client.reschedulePing(true);
      bytesRead = this.#socket.bytesRead;
    });
  }

  #nextEvent(): Promise<void> {
    this.ended.throwIfAborted();
    return new Promise((resolve) => (this.#wake = resolve));
  }

  /** Only the first cause is kept. */
  #end(cause: unknown): void {
    this.#retained.close();
    this.#ended.abort(brokerError(this.#options.broker, cause));
    this.#wake?.();
  }
}

/** States no maximum packet size, because a broker drops larger messages without a trace. */
function clientOptions(
  { broker, clientId, isPersistent }: ConnectionOptions,
  version: 4 | 5,
): Library.IClientOptions {
  return {
    ...credentialsOf(broker),
    clientId,
    protocolVersion: version,
    clean: !isPersistent,
    properties: {
      sessionExpiryInterval: isPersistent ? SESSION_SECONDS : 0,
      receiveMaximum: RECEIVE_MAXIMUM,
    },
    keepalive: KEEPALIVE_SECONDS,
    reschedulePings: false,
    connectTimeout: CONNECT_TIMEOUT_MS,
    reconnectPeriod: 0,
    writeCache: false, // 65,536 buffers
    timerVariant: 'native',
    log: () => {}, // with DEBUG set, it would print the credentials
  };
}
