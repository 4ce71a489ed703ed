/**
 * Reads stored rows in pages. No query stays open while a page is sent, since that would keep the
 * vnode's files and memtables for as long as a slow link takes.
 */
import { batchBytes, freeBatch, nextTime, type Batch } from '@tdnode/common';
import type { SourceTable, TimeRange } from '@tdnode/contracts';
import { concatBatches, sliceBatch } from '@tdnode/query';
import type { Group, TableReader, TableBatch } from '@tdnode/coordinator';
import { timesOf } from '../local/digest.ts';
import { SPAN_ROWS, type Block, type Layout } from '../protocol/calls.ts';
import type { Pipe } from './pipe.ts';
import { droppedGroupsOf, groupsOf } from './source-tables.ts';

const PAGE_BYTES = 4 * 1024 * 1024;
/** Of the dnode's buffers, so that the query which fills a page has room too. */
const PAGE_SHARE = 1 / 64;
/** A page as it was read, cut into spans, and selected for sending; and the next one. */
const PAGES_HELD = 4;

/** All rows of a table in a range: at most `SPAN_ROWS`. */
export type SpanRows = TableBatch & TimeRange & { readonly uid: number };

/** Rows of one schema. */
export interface Page {
  readonly layout: Layout;
  readonly spans: readonly SpanRows[];
}

interface Read extends TimeRange {
  readonly tables: readonly SourceTable[];
}

/**
 * Yields spans that cover the whole range of each table. A page is valid until the next is asked
 * for, which is read meanwhile.
 */
export async function* pagesOf(
  pipe: Pipe,
  tables: readonly SourceTable[],
  range: TimeRange,
): AsyncGenerator<Page> {
  const { account } = pipe.source;
  const share = (pipe.environment.pool?.limitBytes('buffers') ?? Infinity) * PAGE_SHARE;
  const bytes = Math.min(account.hasSpareMemory ? PAGE_BYTES : PAGE_BYTES / 16, Math.ceil(share));
  const memory = account.claim();
  await memory.wait(PAGES_HELD * bytes);
  const pages = readPages(pipe, [{ tables, ...range }], bytes);
  try {
    for (let next = pages.next(); ;) {
      const { done, value } = await next;
      if (done === true) return;
      next = pages.next();
      next.catch(() => undefined); // thrown by the next iteration, if there is one
      yield value;
      value.held.forEach(freeBatch);
    }
  } finally {
    await pages.return(undefined);
    memory.set(0);
  }
}

/** `reads` is a stack of what is left. */
async function* readPages(
  pipe: Pipe,
  reads: Read[],
  maxBytes: number,
): AsyncGenerator<Page & { readonly held: ReadonlySet<Batch> }> {
  for (let read = reads.pop(); read !== undefined; read = reads.pop())
    for await (const group of groupsToRead(pipe, read)) {
      const { layout, tables } = group;
      const { batches, unfinished, held } = await readSome(pipe.source, group, read, maxBytes);
      const finished =
        unfinished === undefined ? tables : tables.filter(({ name }) => batches.has(name));
      if (unfinished !== undefined)
        reads.push({ ...read, tables: tables.filter(({ name }) => !batches.has(name)) });
      const spans: SpanRows[] = [];
      for (const { name, uid } of finished) {
        const batch = concatBatches(batches.get(name) ?? [], layout.columns);
        held.add(batch);
        const to = name === unfinished ? timesOf(batch).at(-1)! : read.to;
        if (name === unfinished)
          reads.push({ ...read, tables: [{ name, uid }], from: nextTime(to, 1) });
        spans.push(...spansOf({ table: name, uid, batch, from: read.from, to }));
      }
      yield { layout: { ...layout, tags: [] }, spans, held };
    }
}

/** They are looked up for each page, since a split may have moved them. */
async function* groupsToRead(pipe: Pipe, { tables, from, to }: Read): AsyncGenerator<Group> {
  if (from > to) return;
  const others = new Map(tables.map((table) => [table.uid, table]));
  for await (const group of groupsOf(pipe, tables)) {
    for (const { uid } of group.tables) others.delete(uid);
    yield group;
  }
  yield* droppedGroupsOf(pipe, [...others.values()]);
}

/** If the page fills, `unfinished` is the table that was being read. */
async function readSome(
  database: TableReader,
  group: Group,
  range: TimeRange,
  maxBytes: number,
): Promise<{
  readonly batches: Map<string, Batch[]>;
  readonly held: Set<Batch>;
  readonly unfinished?: string;
}> {
  const batches = new Map<string, Batch[]>();
  const held = new Set<Batch>();
  let bytes = 0;
  for await (const { table, batch, whole } of database.rows(group, group.layout.columns, range)) {
    if (!batches.has(table)) batches.set(table, []);
    batches.get(table)!.push(batch);
    held.add(whole);
    bytes += batchBytes(batch);
    if (bytes >= maxBytes) return { batches, held, unfinished: table };
  }
  return { batches, held };
}

function* spansOf({ table, uid, batch, from, to }: SpanRows): Generator<SpanRows> {
  const times = timesOf(batch);
  for (let first = 0; first === 0 || first < batch.rows; first += SPAN_ROWS) {
    const end = Math.min(batch.rows, first + SPAN_ROWS);
    yield {
      table,
      uid,
      batch: sliceBatch(batch, first, end),
      from: first === 0 ? from : nextTime(times[first - 1]!, 1),
      to: end === batch.rows ? to : times[end - 1]!,
    };
  }
}

/** A span with just these rows of a table, of which there is at least one. */
export function spanAround(span: SpanRows, batch = span.batch): SpanRows {
  const times = timesOf(batch);
  return { ...span, batch, from: times[0]!, to: times.at(-1)! };
}

/** The rows of a page, in a new batch. */
export function blockOf({ layout, spans }: Page, mode: NonNullable<Block['mode']>): Block {
  const tables = new Map<number, Block['tables'][number]>();
  for (const { table: name, uid, batch } of spans)
    tables.set(uid, { name, uid, rows: (tables.get(uid)?.rows ?? 0) + batch.rows });
  const batch = concatBatches(
    spans.map((span) => span.batch),
    layout.columns,
  );
  return { layout, mode, tables: [...tables.values()], batch };
}
