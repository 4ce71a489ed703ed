/** Reads the feeds of all vgroups, and gathers their rows by table, where they compress best. */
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
} from '@tdnode/contracts';
import { concatColumn, takeRows } from '@tdnode/query';
import { TopicReader, Waker, pipeSource, type FeedRows, tableRuns } from '@tdnode/taosc';
import type { Block, PipeColumn } from '../protocol/calls.ts';
import type { Pipe } from './pipe.ts';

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
  readonly signature: string;
  readonly #name: string;
  readonly #mode: Block['mode'];
  readonly #columns: readonly PipeColumn[];
  readonly #batches: Batch[] = [];
  readonly #frames: Uint8Array[] = [];
  /** For each table, the start and end of each of its runs of rows. */
  readonly #runs = new Map<string, number[]>();
  #rows = 0;

  constructor({ source, columns }: FeedRows, signature: string, mode: Block['mode']) {
    this.#mode = mode;
    this.signature = signature;
    this.#name = source;
    this.#columns = columns;
  }

  add({ batch, tables, frame }: FeedRows): void {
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
    const order = new Uint32Array(this.#rows);
    let count = 0;
    const tables = Array.from(this.#runs, ([name, runs]) => {
      const first = count;
      for (let i = 0; i < runs.length; i += 2)
        for (let row = runs[i]!; row < runs[i + 1]!; row++) order[count++] = row;
      return { name, rows: count - first };
    });
    const [name, columns] = [this.#name, this.#columns];
    const layout = { name, isSupertable: !this.#runs.has(name), columns, tags: [] };
    const vectors = columns.map(({ type }, at) => {
      const whole = concatColumn(this.#batches, at, type);
      const ordered = takeRows(whole, order);
      freeBuffers([whole.kind === 'str' ? whole.bytes : whole.data]);
      return ordered;
    });
    freeBuffers(this.#frames);
    return { layout, tables, mode: this.#mode, batch: { rows: count, columns: vectors } };
  }
}

/** It reads nothing until `update` is called. */
export class PipeFeed {
  layout: FeedLayout = { created: 0, vgroups: [], closed: [] };
  readonly #reader: TopicReader;
  readonly #withDeletes: boolean;
  readonly #update: number;
  readonly #waker = new Waker();

  constructor(
    { db, environment, source, outflow, status, supertable, withDeletes }: Pipe,
    offsets: FeedOffsets,
  ) {
    this.#withDeletes = withDeletes;
    this.#update = status.update;
    const { account } = source;
    const { definition } = outflow;
    const options = { exceptFrom: status.id, ...(supertable === undefined ? {} : { supertable }) };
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

  /** Starts to read new vgroups. One that a restore has made is a gap, as its rows are in no feed. */
  async update(): Promise<void> {
    const reader = this.#reader;
    const layout = await reader.environment.mnode.feed.layout({ db: reader.source.db });
    const known = new Set(reader.offsets.map(([vgId]) => vgId));
    if (
      layout.vgroups.some(
        ({ vgId, parent, origin }) => parent === 0 && origin > 1 && !known.has(vgId),
      )
    )
      throw new TaosError(ErrorCode.WAL_SIZE_LIMIT);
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
    const latest = new Map<string, Gathered>();
    const endAt = clock.monotonic() + PART_MS;
    let [bytes, quietAt] = [0, endAt];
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
        const mode = this.#modeOf(rows);
        if (mode === 'erase' && !this.#withDeletes) continue;
        const signature = JSON.stringify([rows.columns, mode]);
        if (latest.get(rows.source)?.signature !== signature) {
          all.push(new Gathered(rows, signature, mode));
          latest.set(rows.source, all.at(-1)!);
        }
        latest.get(rows.source)!.add(rows);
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

  /** With `update 1`, a plain write replaces rows too, and any release takes it. */
  #modeOf({ mode }: FeedRows): Block['mode'] {
    return mode === 'insert' || (mode === 'replace' && this.#update === 1) ? undefined : mode;
  }

  /** Without those of vgroups that are gone for good. */
  #offsets(): FeedOffsets {
    const { vgroups, closed } = this.layout;
    const needed = new Set([...closed, ...vgroups.flatMap(({ vgId, parent }) => [vgId, parent])]);
    return this.#reader.offsets.filter(([vgId]) => needed.has(vgId));
  }
}
