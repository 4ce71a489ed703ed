import { BoundedCache, type Clock } from '@tdnode/common';

/** The default limits: one hour idle, and 10,000 entries. */
const IDLE_MS = 3_600_000;
const MAX_ENTRIES = 10_000;

interface SocketChoice {
  readonly key: string;
  readonly db: string;
}

/** The database that one `use` selected for a login. */
export interface DatabaseChoice {
  readonly user: string;
  readonly password: string;
  readonly db: string;
}

interface Entry {
  readonly db: string;
  usedAt: number;
}

/**
 * Remembers the database selected with `use`, by user and password, as TDengine's REST endpoint
 * does. A selection on the same socket takes precedence, so two programs that share a user do not
 * redirect each other's writes.
 *
 * At most `maxEntries` logins are kept, with LRU eviction, and an entry expires after `idleMs`
 * without use. Nothing survives a restart. As in TDengine, a dropped database stays selected.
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

  /** The database that this login last selected on this socket, or else on any socket. */
  get(user: string, password: string, socket?: object): string | undefined {
    if (this.#latest === undefined) return undefined;
    const key = keyOf(user, password);
    const own = socket === undefined ? undefined : this.#bySocket.get(socket);
    if (own?.key === key) return own.db;
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    const now = this.#clock.monotonic();
    if (now - entry.usedAt > this.#idleMs) {
      this.#entries.delete(key);
      return undefined;
    }
    entry.usedAt = now;
    if (key !== this.#latest) this.#putLast(key, entry);
    return entry.db;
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
    const { user, password, db } = choice;
    if (socket !== undefined) this.#bySocket.set(socket, { key: keyOf(user, password), db });
    this.learn(choice);
    await this.#broadcast?.(choice);
  }

  /** All selections, to initialize a new thread. */
  choices(): DatabaseChoice[] {
    return Array.from(this.#entries, ([key, { db }]) => {
      const [user, password] = key.split('\0') as [string, string];
      return { user, password, db };
    });
  }

  /** Records a selection without broadcasting it, such as one from another thread. */
  learn({ user, password, db }: DatabaseChoice): void {
    const key = keyOf(user, password);
    this.#putLast(key, { db, usedAt: this.#clock.monotonic() });
  }

  #putLast(key: string, entry: Entry): void {
    this.#entries.set(key, entry);
    this.#latest = key;
  }
}

/** Joins with NUL, the only character that neither a name nor a password can hold. */
function keyOf(user: string, password: string): string {
  return `${user}\0${password}`;
}
