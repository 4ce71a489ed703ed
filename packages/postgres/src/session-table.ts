import { randomInt } from 'node:crypto';

const INT32_END = 2 ** 31;

/** What a client needs to cancel a session's statement. */
export interface SessionKey {
  readonly pid: number;
  readonly secret: number;
}

/** What the table asks of the thread that runs a session. Both ignore a session that has ended. */
export interface SessionThread {
  cancel(pid: number): Promise<void>;
  /** Closes the session unless it is in a statement or a transaction, and returns whether it has. */
  evictIfIdle(pid: number): Promise<boolean>;
}

/** The table as one thread uses it. */
export interface SessionDirectory {
  /** Admits a client of that IP address. Resolves with its key, or with undefined if the port is full. */
  enter(address: string): Promise<SessionKey | undefined>;
  leave(pid: number): Promise<void>;
  /** Resolves when the session's thread has stopped its statement. Ignores a wrong key. */
  cancel(key: SessionKey): Promise<void>;
}

/** The limit and callbacks of a `SessionTable`. */
export interface SessionTableOptions {
  readonly max: number;
  /** Called when a session is refused or evicted, with the address that has the most. */
  readonly onFull: (address: string) => void;
}

interface Entry extends SessionKey {
  readonly address: string;
  readonly thread: SessionThread;
}

/**
 * The sessions of all threads of a dnode. It gives out their keys, routes cancel requests, and
 * enforces their limit. When the port is full, a new session replaces an idle one of an address
 * that has more, so no host can lock out the others.
 */
export class SessionTable {
  readonly #options: SessionTableOptions;
  /** By process id, oldest first. */
  readonly #entries = new Map<number, Entry>();

  constructor(options: SessionTableOptions) {
    this.#options = options;
  }

  /** Returns the directory for the sessions that `thread` runs. */
  directoryOf(thread: SessionThread): SessionDirectory {
    return {
      enter: (address) => this.#enter(address, thread),
      leave: async (pid) => void this.#entries.delete(pid),
      cancel: async ({ pid, secret }) => {
        const entry = this.#entries.get(pid);
        if (entry?.secret === secret) await entry.thread.cancel(pid);
      },
    };
  }

  /** Frees the places of a thread that has exited. */
  forget(thread: SessionThread): void {
    for (const [pid, entry] of this.#entries)
      if (entry.thread === thread) this.#entries.delete(pid);
  }

  async #enter(address: string, thread: SessionThread): Promise<SessionKey | undefined> {
    const { max } = this.#options;
    // A concurrent login may take the place that an eviction has freed.
    while (this.#entries.size >= max) if (!(await this.#makeRoom(address))) return undefined;
    const key = { pid: this.#unusedPid(), secret: randomInt(-INT32_END, INT32_END) };
    this.#entries.set(key.pid, { ...key, address, thread });
    return key;
  }

  /** Evicts the oldest idle session of the address that has the most, unless that is `newcomer`. */
  async #makeRoom(newcomer: string): Promise<boolean> {
    const entries = [...this.#entries.values()];
    const counts = new Map([[newcomer, 1]]);
    for (const { address } of entries) counts.set(address, (counts.get(address) ?? 0) + 1);
    let most = newcomer;
    for (const [address, count] of counts) if (count > counts.get(most)!) most = address;
    this.#options.onFull(most);
    if (most === newcomer) return false;
    for (const { pid, address, thread } of entries) {
      if (address !== most) continue;
      if (await thread.evictIfIdle(pid)) this.#entries.delete(pid);
      if (this.#entries.size < this.#options.max) return true;
    }
    return false;
  }

  /**
   * The process id is random too, because the protocol's 32-bit secret alone is too easy to guess.
   */
  #unusedPid(): number {
    const pid = randomInt(1, INT32_END);
    return this.#entries.has(pid) ? this.#unusedPid() : pid;
  }
}
