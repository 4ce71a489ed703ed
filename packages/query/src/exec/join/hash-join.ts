/**
 * The hash join, which also serves as the asof, window and nested loop join. If the right rows fit
 * in memory, the left ones stream through them. Otherwise the left rows are taken in parts, and the
 * right ones are read once for each part. Either way, rows keep the order of the left input.
 */
import { SqlType, type Batch, type Claim, type Precision } from '@tdnode/common';
import type { HashJoin } from '../../physical/nodes.ts';
import { keepsRightRows } from '../../types/metadata.ts';
import { PartJoiner, bytesToJoin } from './join-in-parts.ts';
import { Probe, unmatchedRight } from './join-probe.ts';
import { KeyRanges } from './key-ranges.ts';
import { NearbyRows } from './nearby-rows.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { claimOrSpill, RowStore } from '../rows/row-store.ts';
import {
  NEARBY_PART_BYTES,
  SHARE_OF_LEFT_ROWS,
  SHARE_OF_RIGHT_ROWS,
} from '../../tuning/thresholds.ts';

/** The joined rows. */
export async function* hashJoin(
  node: HashJoin,
  leftRows: AsyncIterable<Batch>,
  rightRows: AsyncIterable<Batch>,
  precision: Precision,
  host: RunningHost,
): AsyncGenerator<Batch> {
  const [left, right] = [new Input(leftRows, host), new Input(rightRows, host)];
  const run = { node, left, right, precision, host };
  const { budgetBytes } = host.memory;
  try {
    if (node.holds === 'nearby') return yield* joinNearby(run);
    if (node.holds === 'left' && (await left.buffer(budgetBytes * SHARE_OF_LEFT_ROWS.value)))
      return yield* new PartJoiner(node, precision, host).join(left.take(), right.rest());
    const fits = await right.buffer(
      host.newFile === undefined ? Infinity : budgetBytes * SHARE_OF_RIGHT_ROWS.value,
    );
    yield* fits ? joinInMemory(run) : joinStored(run);
  } finally {
    await Promise.all([left.close(), right.close()]);
  }
}

interface JoinRun {
  readonly node: HashJoin;
  readonly left: Input;
  readonly right: Input;
  readonly precision: Precision;
  readonly host: RunningHost;
}

async function* joinInMemory({
  node,
  left,
  right,
  precision,
  host,
}: JoinRun): AsyncGenerator<Batch> {
  const probe = await Probe.over(node, right.take(), precision, host);
  right.claim.set(probe.byteSize);
  if (probe.right.rows === 0 && (node.type === 'inner' || node.type === 'right')) return;
  yield* probe.join(left.rest(), host);
  const { used } = probe;
  if (used !== undefined) yield* unmatchedRight(node, probe.right, (row) => used[row] === 1);
}

async function* joinNearby({ node, left, right, precision, host }: JoinRun): AsyncGenerator<Batch> {
  const joiner = new PartJoiner(node, precision, host);
  const nearby = new NearbyRows(node, right.rest(), precision, right.claim);
  for await (const part of left.parts(
    Math.min(NEARBY_PART_BYTES.value, host.memory.budgetBytes * SHARE_OF_LEFT_ROWS.value),
  ))
    yield* joiner.join(part, nearby.upTo(part.at(-1)!));
}

/** Writes the right rows to disk. For each part of the left ones, reads the batches whose keys can match. */
async function* joinStored({ node, left, right, precision, host }: JoinRun): AsyncGenerator<Batch> {
  const isNumbered = keepsRightRows(node.type);
  const store = new RowStore(0, host);
  const ranges: KeyRanges[] = [];
  try {
    let count = 0;
    for await (const batch of right.rest()) {
      store.add(isNumbered ? numbered(batch, count) : batch);
      ranges.push(new KeyRanges([batch], node.rightKeys, node.right.columns));
      count += batch.rows;
    }
    right.claim.set(isNumbered ? count : 0);
    const matched = isNumbered ? new Uint8Array(count) : undefined;
    const columns = [...node.right.columns, ...(isNumbered ? [ROW_NUMBER] : [])];
    const joiner = new PartJoiner(
      { ...node, right: { ...node.right, columns } },
      precision,
      host,
      matched,
    );
    for await (const part of left.parts(host.memory.budgetBytes * SHARE_OF_LEFT_ROWS.value)) {
      const own = new KeyRanges(part, node.leftKeys, node.left.columns);
      // The mark of `in` also depends on rows whose keys match nothing.
      yield* joiner.join(
        part,
        store.read((at) => node.isNullAware || own.overlaps(ranges[at]!)),
      );
    }
    if (matched === undefined) return;
    let first = 0;
    for await (const batch of store.read()) {
      const flags = matched.subarray(first, (first += batch.rows));
      yield* unmatchedRight(node, batch, (row) => flags[row] === 1);
    }
  } finally {
    store.close();
  }
}

const ROW_NUMBER = { name: 'row', type: SqlType.DOUBLE, bytes: 8 } as const;

function numbered({ rows, columns }: Batch, first: number): Batch {
  const data = new Float64Array(rows).map((_, row) => first + row);
  return { rows, columns: [...columns, { kind: 'f64', data, nullCount: 0 }] };
}

/** One input of a join, with the batches that have been read ahead. */
class Input {
  /** Pays for those batches, and for what is made of them. */
  readonly claim: Claim;
  readonly #source: AsyncIterator<Batch>;
  readonly #host: RunningHost;
  #batches: Batch[] = [];

  constructor(rows: AsyncIterable<Batch>, host: RunningHost) {
    this.claim = host.memory.claim();
    this.#source = rows[Symbol.asyncIterator]();
    this.#host = host;
  }

  /** Reads ahead until it holds more than `maxBytes`, or memory is short. Returns whether that is all rows. */
  async buffer(maxBytes: number): Promise<boolean> {
    let bytes = this.#batches.reduce((sum, batch) => sum + bytesToJoin(batch), 0);
    while (bytes <= maxBytes) {
      const step = await this.#source.next();
      if (step.done === true) return true;
      this.#batches.push(step.value);
      bytes += bytesToJoin(step.value);
      if (!claimOrSpill(this.claim, bytes, this.#host)) break;
    }
    return false;
  }

  /** Removes the batches that have been read ahead. */
  take(): Batch[] {
    return this.#batches.splice(0);
  }

  /** All remaining rows, in lists of about `maxBytes`. */
  async *parts(maxBytes: number): AsyncGenerator<Batch[]> {
    for (let isLast = false; !isLast;) {
      isLast = await this.buffer(maxBytes);
      if (this.#batches.length > 0) yield this.take();
    }
  }

  /** All remaining rows. */
  async *rest(): AsyncGenerator<Batch> {
    if (this.#batches.length > 0) {
      for (let batch = this.#batches.shift(); batch !== undefined; batch = this.#batches.shift())
        yield batch;
      this.claim.set(0);
    }
    for (let step = await this.#source.next(); step.done !== true; step = await this.#source.next())
      yield step.value;
  }

  async close(): Promise<void> {
    this.claim.set(0);
    await this.#source.return?.();
  }
}
