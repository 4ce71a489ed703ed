/** The tables and supertables of which the feed alone does not make a right copy. Pure. */
import { f64, oneOf, string, struct, type TypeOf } from '@tdnode/codec';
import { sourceTable, type SourceTable, type TimeRange } from '@tdnode/contracts';
import { MAX_TIME, MIN_TIME } from '@tdnode/query';
import { keyOf, tableOf } from '../protocol/tables.ts';

/** For a table of which any row may be wrong. */
export const ALL_TIMES: TimeRange = { from: MIN_TIME, to: MAX_TIME };
/** For a table whose rows are right. */
export const NO_TIMES: TimeRange = { from: MAX_TIME, to: MIN_TIME };

/**
 * Where two apply to a table, the later one counts.
 *
 * | state | meaning | degraded | lag |
 * |---|---|---|---|
 * | `suspect` | the target has discarded or rejected some of its rows, perhaps rightly, or it was undropped | | |
 * | `flawed` | it takes rows, but something about it is wrong | yes | |
 * | `lost` | it was dropped before all its rows were sent, or is `REMOVED_ROWS` | yes | |
 * | `due` | the target may lack any of its rows | | yes |
 * | `stopped` | it has a conflict, and no rows are sent | yes | yes |
 */
const STATES = ['suspect', 'flawed', 'lost', 'due', 'stopped'] as const;
/** One of `STATES`. */
export type TableState = (typeof STATES)[number];

/** The table of the entry for rows that the source's `keep` or `max_size` may have removed unsent. No table has this uid. */
export const REMOVED_ROWS: SourceTable = { name: '', uid: 0 };

/** Beyond this many, the saved entries stand for whole supertables. */
export const SAVED_ENTRIES_MAX = 200;
/** One lost table makes the pipe degraded, and `show dropped` has the others. */
const LOST_MAX = 50;

/** A table or supertable in the backlog. */
export const backlogEntry = struct({
  table: sourceTable,
  /** Its supertable, if that is known; or itself. */
  schema: sourceTable,
  state: oneOf(...STATES),
  /** The stored times that are to be compared. */
  range: struct({ from: f64, to: f64 }),
  /** For a state that makes the pipe degraded, a sentence about it. */
  problem: string,
  /** It had everything that was written before these ms since 1970. */
  since: f64,
});
export type BacklogEntry = TypeOf<typeof backlogEntry>;

/** An entry stays until its table has been compared without a new one being added. */
export class Backlog {
  readonly #entries = new Map<number | string, BacklogEntry>();
  /** The entries that are being retried. */
  readonly #open = new Set<BacklogEntry>();
  #lost = 0;

  constructor(entries: readonly BacklogEntry[]) {
    for (const entry of entries) this.add(entry);
  }

  get entries(): BacklogEntry[] {
    return [...this.#entries.values()];
  }

  stateOf(table: SourceTable): TableState | undefined {
    return this.#entries.get(keyOf(table))?.state;
  }

  /** Says which rows were removed at the source before they were sent, if any may have been. */
  get removedRows(): string | undefined {
    return this.#entries.get(keyOf(REMOVED_ROWS))?.problem;
  }

  add(added: BacklogEntry): void {
    const entry = { ...added, table: tableOf(added.table), schema: tableOf(added.schema) };
    const old = this.#entries.get(keyOf(entry.table));
    if (old === undefined) return this.#put(entry);
    this.#remove(old);
    // What a retry finds replaces what was known.
    return this.#put(this.#open.has(old) ? { ...entry, since: old.since } : merged(old, entry));
  }

  /** Runs `compare`, and removes and returns those of the entries for which it has added no new one. */
  async retry(
    entries: readonly BacklogEntry[],
    compare: () => Promise<void>,
  ): Promise<BacklogEntry[]> {
    for (const entry of entries) this.#open.add(entry);
    await compare();
    this.#open.clear();
    const resolved = entries.filter((entry) => this.#entries.get(keyOf(entry.table)) === entry);
    for (const entry of resolved) this.#remove(entry);
    return resolved;
  }

  acceptLosses(): void {
    for (const entry of this.#entries.values()) if (entry.state === 'lost') this.#remove(entry);
  }

  /** The time before which all tables have their rows; Infinity if none lags. */
  get completeBefore(): number {
    let time = Infinity;
    for (const { state, since } of this.#entries.values())
      if (isWaiting(state)) time = Math.min(time, since);
    return time;
  }

  /** Entries that cover all work. There are more than `SAVED_ENTRIES_MAX` only if so many schemas have some. */
  saved(): BacklogEntry[] {
    if (this.#entries.size <= SAVED_ENTRIES_MAX) return this.entries;
    const coarse = this.entries.map((one) =>
      one.state === 'lost' ? one : { ...one, table: one.schema },
    );
    return new Backlog(coarse).entries;
  }

  #put(entry: BacklogEntry): void {
    if (isListedLoss(entry) && this.#lost === LOST_MAX) {
      // No undrop resolves this entry, since it stands for tables that are not listed.
      const table = { name: '' };
      return void this.#entries.set(keyOf(table), { ...entry, table, schema: table });
    }
    if (isListedLoss(entry)) this.#lost++;
    return void this.#entries.set(keyOf(entry.table), entry);
  }

  #remove(entry: BacklogEntry): void {
    if (isListedLoss(entry)) this.#lost--;
    this.#entries.delete(keyOf(entry.table));
  }
}

/** Whether a table in this state lacks rows until it is compared. */
export function isWaiting(state: TableState): boolean {
  return state === 'due' || state === 'stopped';
}

/** The smallest range that has both. */
export function enclosing(a: TimeRange, b: TimeRange): TimeRange {
  return { from: Math.min(a.from, b.from), to: Math.max(a.to, b.to) };
}

function isListedLoss({ state, table }: BacklogEntry): boolean {
  return state === 'lost' && table.name !== '';
}

function merged(old: BacklogEntry, added: BacklogEntry): BacklogEntry {
  const worse = STATES.indexOf(old.state) > STATES.indexOf(added.state) ? old : added;
  return {
    ...worse,
    range: enclosing(old.range, added.range),
    since: Math.min(old.since, added.since),
  };
}
