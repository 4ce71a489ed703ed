import type { Account, Claim } from '@tdnode/common';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** What a registry holds. */
export interface RegistryKind<T> {
  readonly noun: string;
  readonly maxCount: number;
  readonly missing: SqlState;
  readonly duplicate: SqlState;
  close?(item: T): void;
}

const ENTRY_BYTES = 1024;

/**
 * A session's prepared statements or portals, bounded and charged to its account. The one with the
 * empty name is replaced by the next.
 */
export class Registry<T> {
  readonly #kind: RegistryKind<T>;
  readonly #claim: Claim;
  readonly #entries = new Map<string, { readonly item: T; readonly bytes: number }>();

  constructor(kind: RegistryKind<T>, account: Account) {
    this.#kind = kind;
    this.#claim = account.claim();
  }

  /** Charges `itemBytes`, and then creates the item. */
  add(name: string, itemBytes: number, create: () => T): T {
    const { noun, maxCount, duplicate } = this.#kind;
    if (name === '') this.close(name);
    else if (this.#entries.has(name))
      throw new PostgresError(duplicate, `${noun} "${name}" already exists`);
    else if (this.#entries.size - Number(this.#entries.has('')) >= maxCount)
      throw new PostgresError(
        SqlState.programLimitExceeded,
        `a session may have ${maxCount} ${noun}s: close some`,
      );
    const bytes = ENTRY_BYTES + name.length * 2 + itemBytes;
    this.#claim.set(this.#claim.bytes + bytes);
    try {
      const item = create();
      this.#entries.set(name, { item, bytes });
      return item;
    } catch (error) {
      this.#claim.set(this.#claim.bytes - bytes);
      throw error;
    }
  }

  /** Throws PostgresError if there is none. */
  get(name: string): T {
    const entry = this.#entries.get(name);
    if (entry !== undefined) return entry.item;
    throw new PostgresError(this.#kind.missing, `${this.#kind.noun} "${name}" does not exist`);
  }

  /** Does nothing if there is none. */
  close(name: string): void {
    const entry = this.#entries.get(name);
    if (entry === undefined) return;
    this.#entries.delete(name);
    this.#claim.set(this.#claim.bytes - entry.bytes);
    this.#kind.close?.(entry.item);
  }

  closeAll(isKept?: (item: T, name: string) => boolean): void {
    for (const [name, { item }] of this.#entries)
      if (isKept?.(item, name) !== true) this.close(name);
  }
}
