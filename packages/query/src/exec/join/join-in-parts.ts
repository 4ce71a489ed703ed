/**
 * Joins left rows that are in memory to more right rows than fit there. The right rows stream by,
 * and only those that the result depends on are kept: the nearest of an asof join, the first match
 * of `exists`, all matches of an inner join. If even those do not fit, each half of the left rows
 * is joined to them in the same way.
 */
import {
  batchBytes,
  ErrorCode,
  MAX_BATCH_ROWS,
  TaosError,
  type Batch,
  type Claim,
  type Precision,
} from '@tdnode/common';
import { isNull } from '../../functions/cells.ts';
import { asNumbers } from '../../functions/ranges.ts';
import { sameRowsEnd, sliceBatch, takeBatch } from '../../operators/vectors.ts';
import type { HashJoin } from '../../physical/nodes.ts';
import { Groups } from '../rows/groups.ts';
import { Probe } from './join-probe.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { claimOrSpill, RowStore } from '../rows/row-store.ts';
import {
  PENDING_JOIN_BYTES,
  SHARE_OF_KEPT_ROWS,
  SHARE_OF_PENDING_ROWS,
} from '../../tuning/thresholds.ts';

/** Arranging rows needs two copies of them, and for each a few numbers and a place in the table of keys. */
export function bytesToJoin(batch: Batch): number {
  return 2 * batchBytes(batch) + 64 * batch.rows;
}

/** Joins consecutive parts of the left input. */
export class PartJoiner {
  readonly #node: HashJoin;
  readonly #precision: Precision;
  readonly #host: RunningHost;
  readonly #matched: Uint8Array | undefined;
  #leftRows = 0;

  /** With `matched`, the last right column numbers the rows, and those that match are flagged there. */
  constructor(node: HashJoin, precision: Precision, host: RunningHost, matched?: Uint8Array) {
    this.#node = node;
    this.#precision = precision;
    this.#host = host;
    this.#matched = matched;
  }

  /** The joined rows of one part. `right` must have all rows that can match it. */
  async *join(left: readonly Batch[], right: AsyncIterable<Batch>): AsyncGenerator<Batch> {
    if (left.length === 0) return;
    const host = this.#host;
    const claim = host.memory.claim();
    const kept = new RowStore(host.memory.budgetBytes * SHARE_OF_KEPT_ROWS.value, host);
    try {
      const maxBytes = Math.min(
        host.memory.budgetBytes * SHARE_OF_PENDING_ROWS.value,
        Math.max(PENDING_JOIN_BYTES.value, sumOf(left, bytesToJoin)),
      );
      const pending: Batch[] = [];
      let bytes = 0;
      for await (const batch of this.#withKeysOf(left, right)) {
        pending.push(batch);
        bytes += bytesToJoin(batch);
        if (bytes <= maxBytes && claim.trySet(bytes)) continue;
        await this.#keepUsed(left, pending, kept);
        claim.set((bytes = 0));
      }
      const all = kept.inMemory && [...kept.inMemory, ...pending];
      if (all !== undefined && claimOrSpill(claim, sumOf(all, bytesToJoin), host)) {
        kept.close();
        pending.length = 0;
        return yield* this.#joinAll(left, all);
      }
      await this.#keepUsed(left, pending, kept);
      claim.set(0);
      if (sumOf(left, ({ rows }) => rows) === 1)
        return yield* this.#joinAll(left, await matchesOfRow(kept, claim, host));
      for (const half of halvesOf(left)) yield* this.join(half, kept.read());
    } finally {
      claim.set(0);
      kept.close();
    }
  }

  async *#joinAll(left: readonly Batch[], right: Batch[]): AsyncGenerator<Batch> {
    const options = { firstRow: this.#leftRows };
    const probe = await Probe.over(this.#node, right, this.#precision, this.#host, options);
    yield* probe.join(left, this.#host);
    this.#leftRows += sumOf(left, ({ rows }) => rows);
    const {
      used,
      right: { rows, columns },
    } = probe;
    if (this.#matched === undefined || used === undefined) return;
    const numbers = asNumbers(columns.at(-1)!, 0, rows);
    for (let row = 0; row < rows; row++) if (used[row] === 1) this.#matched[numbers[row]!] = 1;
  }

  /** Moves the rows of `pending` that the result depends on to `kept`, and drops the others. */
  async #keepUsed(left: readonly Batch[], pending: Batch[], kept: RowStore): Promise<void> {
    const { type, condition, near, limit, isNullAware } = this.#node;
    if ((condition ?? near ?? limit) === undefined && type !== 'mark' && type !== 'anti') {
      for (const batch of pending.splice(0)) kept.add(batch);
      return;
    }
    const node = { ...this.#node, outputs: [] };
    const probe = await Probe.over(node, pending, this.#precision, this.#host, { tracksUse: true });
    for await (const _ of probe.join(left, this.#host));
    const { right, used } = probe;
    if (isNullAware) for (const row of witnessesOf(right, node.rightKeys[0]!)) used![row] = 1;
    const rows = new Uint32Array(MAX_BATCH_ROWS);
    for (let row = 0; row < right.rows;) {
      let count = 0;
      for (; row < right.rows && count < rows.length; row++)
        if (used![row] === 1) rows[count++] = row;
      if (count > 0) kept.add(takeBatch(right, rows.subarray(0, count)));
    }
  }

  /** The right rows whose keys a left row has. */
  async *#withKeysOf(left: readonly Batch[], right: AsyncIterable<Batch>): AsyncGenerator<Batch> {
    const { leftKeys, rightKeys, isNullAware } = this.#node;
    if (leftKeys.length === 0) return yield* right;
    const groups = new Groups(leftKeys.length);
    for (const { rows, columns } of left) {
      const keys = leftKeys.map((at) => columns[at]!);
      for (let row = 0; row < rows; row = sameRowsEnd(keys, row, rows)) groups.groupAt(keys, row);
      if (this.#host.isDue()) await this.#host.pause();
    }
    for await (const batch of right) {
      const keys = rightKeys.map((at) => batch.columns[at]!);
      const witnesses = isNullAware ? witnessesOf(batch, rightKeys[0]!) : [];
      const rows = new Uint32Array(batch.rows);
      let count = 0;
      for (let row = 0; row < batch.rows;) {
        const end = sameRowsEnd(keys, row, batch.rows);
        if (groups.find(keys, row) >= 0) while (row < end) rows[count++] = row++;
        else if (witnesses.includes(row)) rows[count++] = row;
        row = end;
      }
      if (count > 0) yield count === batch.rows ? batch : takeBatch(batch, rows.subarray(0, count));
    }
  }
}

/** The rows that show `in` that there are rows, and that one has a NULL key. */
function witnessesOf({ rows, columns }: Batch, key: number): number[] {
  for (let row = 0; row < rows; row++) if (isNull(columns[key]!, row)) return [row];
  return rows === 0 ? [] : [0];
}

function sumOf(batches: readonly Batch[], sizeOf: (batch: Batch) => number): number {
  return batches.reduce((sum, batch) => sum + sizeOf(batch), 0);
}

function halvesOf(batches: readonly Batch[]): Batch[][] {
  const [first] = batches as readonly [Batch];
  if (batches.length > 1)
    return [batches.slice(0, batches.length >> 1), batches.slice(batches.length >> 1)];
  return [
    [sliceBatch(first, 0, first.rows >> 1)],
    [sliceBatch(first, first.rows >> 1, first.rows)],
  ];
}

/** One row cannot be halved, so its matches wait for the memory that other queries hold. */
async function matchesOfRow(kept: RowStore, claim: Claim, host: RunningHost): Promise<Batch[]> {
  const matches: Batch[] = [];
  for await (const batch of kept.read()) {
    const bytes = bytesToJoin(batch);
    if (bytes > host.memory.unusedBytes)
      throw new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER, undefined, {
        detail:
          'the matches of one row of a join do not fit in the memory of a query: join on more keys, or narrow the time range',
      });
    await claim.wait(claim.bytes + bytes);
    matches.push(batch);
  }
  return matches;
}
