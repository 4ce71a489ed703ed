import { SETTINGS } from './setting-table.ts';

type Values = ReadonlyMap<string, string>;

const NONE: Values = new Map();

/**
 * The checked values of a session's settings, by lower-case name. It is immutable, so a transaction
 * undoes changes by returning to an earlier instance.
 */
export class Settings {
  /** What `reset` returns to. */
  readonly #initial: Values;
  readonly #session: Values;
  /** The values that last until the end of the transaction. */
  readonly #local: Values;

  constructor(initial: Values, session = NONE, local = NONE) {
    this.#initial = initial;
    this.#session = session;
    this.#local = local;
  }

  get(key: string): string {
    return this.#local.get(key) ?? this.#session.get(key) ?? this.initial(key);
  }

  initial(key: string): string {
    if (isTransactionMode(key)) return this.get(`default_${key}`);
    return this.#initial.get(key) ?? SETTINGS.get(key)!.initial;
  }

  with(key: string, value: string, isLocal = false): Settings {
    const local = new Map(this.#local);
    if (isLocal) return new Settings(this.#initial, this.#session, local.set(key, value));
    local.delete(key);
    return new Settings(this.#initial, new Map(this.#session).set(key, value), local);
  }

  /** Fixes the modes of a new transaction, so that new defaults do not affect it. */
  atBegin(): Settings {
    return new Settings(
      this.#initial,
      this.#session,
      new Map([...this.#local, ...MODES.map((key) => [key, this.get(key)] as const)]),
    );
  }

  /** Without the local values. */
  atEnd(): Settings {
    if (this.#local.size === 0) return this;
    return new Settings(this.#initial, this.#session);
  }

  /** The result of `reset all`, which leaves the transaction's modes. */
  reset(): Settings {
    return new Settings(
      this.#initial,
      NONE,
      new Map([...this.#local].filter(([key]) => isTransactionMode(key))),
    );
  }
}

const MODES = [...SETTINGS.keys()].filter(isTransactionMode);

/** Whether a setting belongs to one transaction, and starts as its `default_` counterpart. */
export function isTransactionMode(key: string): boolean {
  return key.startsWith('transaction_');
}
