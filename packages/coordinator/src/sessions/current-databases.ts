import { BoundedCache, type Clock } from '@tdnode/common';

/** The default limits: one hour idle, and 10,000 entries. */
const IDLE_MS = 3_600_000;
const MAX_ENTRIES = 10_000;
/** Bounds the lookups for one statement. The oldest choices are forgotten. */
const MAX_CHOICES = 100;

const NONE: readonly string[] = [];

/** A login at one address. Several programs may be behind it. */
export interface Chooser {
  readonly user: string;
  readonly password: string;
  readonly clientAddress: string;
}

/** The database that one `use` selected. */
export interface DatabaseChoice extends Chooser {
  readonly db: string;
}

interface SocketChoice {
  readonly key: string;
  readonly chosen: readonly [string];
}

interface Entry {
  /** Distinct databases, the latest first. */
  readonly chosen: readonly string[];
  usedAt: number;
}

/**
 * Remembers the databases selected with `use`, so that a REST client keeps its choice when it
 * reconnects. A socket has its own choice. A socket without one has all those of its chooser, since
 * it cannot be told which program has opened it.
 *
 * At most `maxEntries` choosers are kept, with LRU eviction. A chooser's databases expire together
 * after `idleMs` without a request: if one went first, its program would get another's database.
 * Nothing survives a restart. As in TDengine, a dropped database stays selected.
 */
export class CurrentDatabases {
  readonly #clock: Clock;
  readonly #idleMs: number;
  /** Least recently used first, as a Map keeps insertion order. */
  readonly #entries: BoundedCache<string, Entry>;
  /** The most recently used key; undefined until the first `use`. */
  #latest: string | undefined;
  #broadcast: ((choice: DatabaseChoice) => Promise<void>) | undefined;
  readonly #bySocket = new WeakMap<object, SocketChoice>();

  constructor(clock: Clock, idleMs = IDLE_MS, maxEntries = MAX_ENTRIES) {
    this.#clock = clock;
    this.#idleMs = idleMs;
    this.#entries = new BoundedCache(maxEntries);
  }

  /** The database selected on this socket, or else all that the chooser has selected, the latest first. */
  get(chooser: Chooser, socket?: object): readonly string[] {
    if (this.#latest === undefined) return NONE;
    const key = keyOf(chooser);
    const shared = this.#renew(key);
    const own = socket === undefined ? undefined : this.#bySocket.get(socket);
    return own?.key === key ? own.chosen : shared;
  }

  /**
   * Sets the callback that broadcasts each local selection to the other threads of this process.
   */
  share(broadcast: (choice: DatabaseChoice) => Promise<void>): void {
    this.#broadcast = broadcast;
  }

  /**
   * Records a selection, and resolves when all threads have it. `socket` is any object that
   * identifies the connection.
   */
  async set(choice: DatabaseChoice, socket?: object): Promise<void> {
    if (socket !== undefined)
      this.#bySocket.set(socket, { key: keyOf(choice), chosen: [choice.db] });
    this.learn(choice);
    await this.#broadcast?.(choice);
  }

  /** All selections, in the order in which a new thread must learn them. */
  choices(): DatabaseChoice[] {
    return Array.from(this.#entries).flatMap(([key, { chosen }]) => {
      const [user, password, clientAddress] = key.split('\0') as [string, string, string];
      return chosen.toReversed().map((db) => ({ user, password, clientAddress, db }));
    });
  }

  /** Records a selection without broadcasting it, such as one from another thread. */
  learn(choice: DatabaseChoice): void {
    const key = keyOf(choice);
    const others = this.#renew(key).filter((db) => db !== choice.db);
    const chosen = [choice.db, ...others].slice(0, MAX_CHOICES);
    this.#putLast(key, { chosen, usedAt: this.#clock.monotonic() });
  }

  /** Returns a chooser's databases unless they have expired, and restarts their idle time. */
  #renew(key: string): readonly string[] {
    const entry = this.#entries.get(key);
    if (entry === undefined) return NONE;
    const now = this.#clock.monotonic();
    if (now - entry.usedAt > this.#idleMs) {
      this.#entries.delete(key);
      return NONE;
    }
    entry.usedAt = now;
    if (key !== this.#latest) this.#putLast(key, entry);
    return entry.chosen;
  }

  #putLast(key: string, entry: Entry): void {
    this.#entries.set(key, entry);
    this.#latest = key;
  }
}

/** Joins with NUL, the only character that neither a name nor a password can hold. */
function keyOf({ user, password, clientAddress }: Chooser): string {
  return `${user}\0${password}\0${clientAddress}`;
}
