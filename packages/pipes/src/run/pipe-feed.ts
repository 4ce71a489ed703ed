/** Reads the feeds of all vgroups, and gathers their rows by table, where they compress best. */
import { isDeepStrictEqual } from 'node:util';
import {
  ErrorCode,
  TaosError,
  batchBytes,
  freeBatch,
  freeBuffers,
  type Batch,
} from '@tdnode/common';
import {
  sessionOfStored,
  type FeedEvent,
  type FeedLayout,
  type FeedOffsets,
  type SourceTable,
} from '@tdnode/contracts';
import { concatColumn, takeRows } from '@tdnode/query';
import { TopicReader, Waker, pipeSource, type FeedRows, tableRuns } from '@tdnode/coordinator';
import type { Block, PipeColumn } from '../protocol/calls.ts';
import type { Pipe } from '../sender/pipe.ts';

const PART_BYTES = 16 * 1024 * 1024;
/** A part ends when the feeds have been silent for this long, or after `PART_MS`. */
const QUIET_MS = 50;
const PART_MS = 1000;
const EVENT_BYTES = 256;

/** What the feeds had before `offsets`. */
export interface FeedPart {
  readonly events: readonly FeedEvent[];
  readonly blocks: readonly Block[];
  readonly offsets: FeedOffsets;
  /** Gives back its memory. */
  release(): void;
}

/** Whether an error means that the feed lacks changes which the pipe has not sent. */
export function isGap(error: unknown): boolean {
  return error instanceof TaosError && error.code === ErrorCode.WAL_SIZE_LIMIT;
}

/** The rows of one version of a schema, in one mode. */
class Gathered {
  readonly #first: FeedRows;
  readonly #schema: Required<SourceTable>;
  readonly #mode: Block['mode'];
  readonly #columns: readonly PipeColumn[];
  readonly #batches: Batch[] = [];
  readonly #frames: Uint8Array[] = [];
  /** For each table's uid, the start and end of each of its runs of rows. */
  readonly #runs = new Map<string, number[]>();
  /** The names of the tables, by their uids. */
  readonly #names = new Map<number, string>();
  #lastIds: FeedRows['ids'];
  #rows = 0;

  constructor(first: FeedRows) {
    const { source, columns, ids, mode } = first;
    this.#first = first;
    this.#mode = mode === 'insert' ? undefined : mode;
    this.#schema = { name: source, uid: ids!.uid };
    this.#columns = ids!.colIds.map((colId, i) => ({ ...columns[i]!, colId }));
  }

  /** Whether further rows of its schema have the same columns and mode. */
  accepts({ columns, ids, mode }: FeedRows): boolean {
    const first = this.#first;
    return (
      mode === first.mode &&
      isDeepStrictEqual(columns, first.columns) &&
      isDeepStrictEqual(ids!.colIds, first.ids!.colIds)
    );
  }

  add({ batch, tables, frame, ids }: FeedRows): void {
    if (ids !== this.#lastIds)
      ids!.tables.forEach((uid, i) => this.#names.set(uid, ids!.names[i]!));
    this.#lastIds = ids;
    for (const { table, from, to } of tableRuns(tables!, batch.rows)) {
      const runs = this.#runs.get(table);
      if (runs === undefined) this.#runs.set(table, [this.#rows + from, this.#rows + to]);
      else runs.push(this.#rows + from, this.#rows + to);
    }
    this.#batches.push(batch);
    this.#frames.push(frame!);
    this.#rows += batch.rows;
  }

  block(): Block {
    const tables = Array.from(this.#runs, ([key, runs]) => {
      let rows = 0;
      for (let i = 0; i < runs.length; i += 2) rows += runs[i + 1]! - runs[i]!;
      return { name: this.#names.get(Number(key))!, uid: Number(key), rows };
    });
    const isSupertable = !this.#runs.has(String(this.#schema.uid));
    const layout = { ...this.#schema, isSupertable, columns: this.#columns, tags: [] };
    return { layout, tables, ...(this.#mode && { mode: this.#mode }), batch: this.#byTable() };
  }

  /** All rows, table after table. */
  #byTable(): Batch {
    const [first] = this.#batches;
    // Avoid the copy for a single batch in which each table's rows are already together. That is
    // the usual case when rows arrive slowly.
    const isOrdered = [...this.#runs.values()].every((runs) => runs.length === 2);
    if (this.#batches.length === 1 && isOrdered) return { ...first!, memory: this.#frames[0]! };

    const order = new Uint32Array(this.#rows);
    let count = 0;
    for (const runs of this.#runs.values())
      for (let i = 0; i < runs.length; i += 2)
        for (let row = runs[i]!; row < runs[i + 1]!; row++) order[count++] = row;
    const columns = this.#columns.map(({ type }, at) => {
      const whole = concatColumn(this.#batches, at, type);
      const ordered = takeRows(whole, order);
      freeBuffers([whole.kind === 'str' ? whole.bytes : whole.data]);
      return ordered;
    });
    freeBuffers(this.#frames);
    return { rows: count, columns };
  }
}

/** It reads nothing until `update` is called. */
export class PipeFeed {
  layout: FeedLayout = { created: 0, vgroups: [], closed: [] };
  readonly #reader: TopicReader;
  readonly #waker: Waker;

  constructor(
    { db, environment, source, outflow, status, supertable }: Pipe,
    offsets: FeedOffsets,
  ) {
    const { account } = source;
    const { definition } = outflow;
    const options = {
      exceptFrom: status.id,
      withIds: true,
      ...(supertable === undefined ? {} : { supertable }),
    };
    this.#waker = new Waker(environment.clock);
    this.#reader = new TopicReader({
      name: definition.name,
      text: {
        source: { what: 'database', db },
        session: sessionOfStored(definition),
        now: definition.created,
      },
      source: pipeSource(db, status.precision, options),
      environment,
      account,
      onChange: () => this.#waker.wake(),
    });
    this.#reader.assign(this.layout, [], offsets);
  }

  /** Starts to read the vgroups that are new in this layout. */
  update(layout: FeedLayout): void {
    const reader = this.#reader;
    this.layout = layout;
    reader.assign(
      layout,
      layout.vgroups.map(({ vgId }) => vgId),
      [],
    );
  }

  /** Returns the next part within about a second. It may be empty. */
  async next(): Promise<FeedPart> {
    const reader = this.#reader;
    const {
      account,
      environment: { clock },
    } = reader;
    const memory = account.forcedClaim();
    const events: FeedEvent[] = [];
    const all: Gathered[] = [];
    const latest = new Map<number, Gathered>();
    const endAt = clock.monotonic() + PART_MS;
    let bytes = 0;
    let quietAt = endAt;
    try {
      while (
        clock.monotonic() < endAt &&
        (bytes === 0 || (bytes < PART_BYTES && account.hasSpareMemory))
      ) {
        account.throwIfAborted();
        const rows = reader.take();
        if (rows === undefined) {
          if (clock.monotonic() >= quietAt) break;
          await this.#waker.wait(quietAt - clock.monotonic());
          continue;
        }
        quietAt = clock.monotonic() + QUIET_MS;
        bytes +=
          batchBytes(rows.batch) +
          (rows.tables?.bytes.length ?? 0) +
          (rows.events?.length ?? 0) * EVENT_BYTES;
        memory.set(2 * bytes);
        for (const event of rows.events ?? []) events.push(event);
        if (rows.batch.rows === 0) continue;
        const schema = rows.ids!.uid;
        if (latest.get(schema)?.accepts(rows) !== true) {
          all.push(new Gathered(rows));
          latest.set(schema, all.at(-1)!);
        }
        latest.get(schema)!.add(rows);
      }
    } catch (error) {
      memory.set(0);
      throw error;
    }
    const blocks = all.map((one) => one.block());
    const release = (): void => {
      for (const { batch } of blocks) freeBatch(batch);
      memory.set(0);
    };
    return { events, blocks, offsets: this.#offsets(), release };
  }

  close(): void {
    this.#reader.close();
  }

  /** Without those of vgroups that are gone for good. */
  #offsets(): FeedOffsets {
    const { vgroups, closed } = this.layout;
    const needed = new Set([...closed, ...vgroups.flatMap(({ vgId, parent }) => [vgId, parent])]);
    return this.#reader.offsets.filter(([vgId]) => needed.has(vgId));
  }
}
