import { tableKey } from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';

/** Bounds the memory to a few megabytes, and the sorting to a few time slices. */
const PART_ROWS = 131_072;
/** The memory of a run, as a number of rows. */
const RUN_ROWS = 32;

type Times = Float64Array | BigInt64Array;

/** The times that a statement has written to one table. */
interface TableTimes {
  readonly name: string;
  readonly runs: Times[];
  latest: number | bigint;
  isAscending: boolean;
}

/** Finds a table to which one statement writes a timestamp more than once. */
export class RepeatedTimes {
  readonly #tables = new Map<string, TableTimes>();
  #rows = 0;
  #found: string | undefined;

  /** `time` names the tables' first column. */
  add({ db, tables, columns, batch }: RowSet, time: string): void {
    const vector = batch.columns[columns.findIndex(({ name }) => name === time)]!;
    if (this.#found !== undefined || vector.kind === 'str') return;
    let from = 0;
    for (const { name, rows } of tables) {
      this.#addRun(db, name, vector.data.slice(from, from + rows));
      from += rows;
    }
  }

  /** Like `add`, for a statement without a limit on its rows. Those that are far apart are not compared. */
  addStreamed(set: RowSet, time: string): void {
    if (this.#rows >= PART_ROWS) this.finish();
    this.add(set, time);
  }

  /** The name of such a table, if there is one. */
  finish(): string | undefined {
    for (const { name, runs, isAscending } of this.#tables.values())
      if (this.#found === undefined && !isAscending && hasRepeat(runs)) this.#found = name;
    this.#tables.clear();
    this.#rows = 0;
    return this.#found;
  }

  #addRun(db: string, name: string, run: Times): void {
    const key = tableKey(db, name);
    let table = this.#tables.get(key);
    if (table === undefined) {
      table = { name, runs: [], latest: -Infinity, isAscending: true };
      this.#tables.set(key, table);
    }
    table.isAscending &&= run[0]! > table.latest && ascends(run);
    table.latest = run.at(-1)!;
    table.runs.push(run);
    this.#rows += run.length + RUN_ROWS;
  }
}

function ascends(times: Times): boolean {
  for (let row = 1; row < times.length; row++) if (times[row]! <= times[row - 1]!) return false;
  return true;
}

function hasRepeat(runs: readonly Times[]): boolean {
  const length = runs.reduce((sum, run) => sum + run.length, 0);
  const isWide = runs.some((run) => run instanceof BigInt64Array);
  const all = isWide ? new BigInt64Array(length) : new Float64Array(length);
  let at = 0;
  for (const run of runs) {
    if (all instanceof Float64Array) all.set(run as Float64Array, at);
    else all.set(run instanceof BigInt64Array ? run : Array.from(run, BigInt), at);
    at += run.length;
  }
  return !ascends(all.sort());
}
