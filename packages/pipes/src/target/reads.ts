/** The calls `list`, `describe`, `digest` and `read`. They reveal only the tables that may be the sender's. */
import { batchBytes, nextTime, type Batch, type Column } from '@tdnode/common';
import {
  NO_SOURCE_ID,
  type CopyListing,
  type RequestOf,
  type ResponseOf,
  type SourceTable,
} from '@tdnode/contracts';
import { concatBatches, sliceBatch } from '@tdnode/query';
import type { TableReader } from '@tdnode/coordinator';
import { digestSpans, timesOf } from '../local/digest.ts';
import type { Description, Layout, Span, SpanDigest, targetCalls } from '../protocol/calls.ts';
import { pipeError } from '../protocol/pipe-error.ts';
import { bareLayout, tableOfSpan } from '../protocol/tables.ts';
import { isTooLong, type Copies } from './copies.ts';
import type { Fields } from './fields.ts';
import { isAside } from './names.ts';
import { SchemaCopy } from './schema-copy.ts';

/** The size of the rows in a response, before compression. */
const READ_BYTES = 1024 * 1024;
/** Each span takes a query. */
const READ_SPANS = 256;

type Calls = typeof targetCalls;

/** Returns a page of tables, under the sender's names. */
export async function list(
  copies: Copies,
  { supertable, after }: RequestOf<Calls['list']>,
): Promise<ResponseOf<Calls['list']>> {
  let schema: string | undefined;
  if (supertable !== undefined) {
    const layout = bareLayout({ ...supertable, isSupertable: true });
    schema = copies.nameOf(layout, (await copies.match(layout, [])).schema);
    if (schema === undefined) return { schemas: [] };
  }
  const { prefix } = copies.sender;
  const page = await copies.tables.copies.listCopies({ ...copies.owned, schema, after });
  return {
    schemas: page.schemas.map(({ isSupertable, tables, ...entry }) => ({
      ...sourceOf(entry, isSupertable ? '' : prefix),
      isSupertable,
      // A copy that a user has undropped is the target's own.
      tables: tables.map((one) => ({
        ...sourceOf(one, prefix),
        isCopy: one.copy?.isDropped === false,
      })),
    })),
    ...(page.remaining > 0 && { next: page.cursor }),
  };
}

function sourceOf(
  { name, copy }: CopyListing['schemas'][number]['tables'][number],
  prefix: string,
): SourceTable {
  const hasSourceName = copy !== undefined && !isAside(name, copy.uid);
  return {
    name: hasSourceName ? copy.sourceName : name.slice(prefix.length),
    ...(copy !== undefined && copy.sourceId !== NO_SOURCE_ID && { uid: copy.sourceId }),
  };
}

/** Returns a schema and tag values as the sender would have defined them. */
export async function describe(
  copies: Copies,
  { layout, tables }: RequestOf<Calls['describe']>,
): Promise<Description | undefined> {
  const matches = await copies.match(layout, tables);
  const { meta } = matches;
  if (meta === undefined || matches.schema.kind === 'conflict') return undefined;
  const schema = new SchemaCopy(copies, layout, matches);
  const columns = schema.fields('column');
  const tags = sourceColumns(schema.fields('tag')).filter(
    ({ name }) => name !== copies.sender.tag?.name,
  );
  const positions = tags.map((tag) =>
    meta.schema.tags.findIndex(({ colId }) => colId === tag.colId),
  );
  const names = tables.map((table, i) => copies.nameOf(table, matches.tables[i]));
  const found = await copies.find(
    meta,
    names.filter((name) => name !== undefined),
  );
  const withoutId = ({ name, type, bytes }: Column): Layout['columns'][number] => ({
    name,
    type,
    bytes,
  });
  return {
    layout: {
      ...layout,
      columns: sourceColumns(columns).map(withoutId),
      tags: tags.map(withoutId),
    },
    tables: tables.flatMap((table, i) => {
      const own = found.get(names[i] ?? '');
      return typeof own === 'object'
        ? { ...table, tags: positions.map((at) => own.tags[at]!) }
        : [];
    }),
    reused: columns.known.flatMap(({ isReused, isDropped, sourceName, historyEnd = Infinity }) =>
      isReused && !isDropped ? { name: sourceName, until: historyEnd } : [],
    ),
  };
}

/** The copies of the sender's columns, under its names and in its order. If none is known, all columns. */
function sourceColumns({ own, known }: Fields): readonly Column[] {
  if (known.length === 0) return own;
  const columns = new Map<string, Column>();
  for (const { colId, sourceName: name, isDropped } of known) {
    const column = own.find((one) => one.colId === colId);
    if (column !== undefined && !isDropped) columns.set(name, { ...column, name });
  }
  return [...columns.values()];
}

/** A table without a copy counts as empty. */
export async function digest(
  copies: Copies,
  request: RequestOf<Calls['digest']>,
): Promise<SpanDigest[]> {
  const { schema, spans } = await ownSpans(copies, request);
  const existing = spans.filter((span) => span !== undefined);
  const digests = (await digestSpans(copies.database, schema.own, existing)).values();
  return spans.map((span) =>
    span === undefined ? { rows: 0, hash: 0n, present: new Uint8Array(0) } : digests.next().value!,
  );
}

/** Returns about `READ_BYTES` of rows. */
export async function read(
  copies: Copies,
  request: RequestOf<Calls['read']>,
): Promise<ResponseOf<Calls['read']>> {
  const { schema, spans } = await ownSpans(copies, request);
  const columns = schema.own.columns.map(({ name }) => {
    const column = schema.fields('column').own.find((one) => one.name === name);
    if (column === undefined)
      throw pipeError('Schema changed', `${schema.own.name} has lost its column ${name}`);
    return column;
  });
  const rest = [...request.spans];
  const tables: (SourceTable & { readonly rows: number })[] = [];
  const batches: Batch[] = [];
  let room = READ_BYTES;
  for (const span of spans.slice(0, READ_SPANS)) {
    const sent = rest.shift()!;
    if (span === undefined) continue;
    const { batch, isWhole } = await firstRows(copies.database, span, columns, room);
    tables.push({ ...tableOfSpan(sent), rows: batch.rows });
    batches.push(batch);
    room -= batchBytes(batch);
    if (!isWhole) rest.unshift({ ...sent, from: nextTime(timesOf(batch).at(-1)!, 1) });
    if (!isWhole || room <= 0) break;
  }
  const typed = request.layout.columns.map((sent, i) => ({
    ...sent,
    type: columns[i]!.type,
    bytes: columns[i]!.bytes,
  }));
  const layout = { ...request.layout, columns: typed };
  return { block: { layout, tables, batch: concatBatches(batches, columns) }, rest };
}

/** Reads a span, or at least one row and about `maxBytes` of it. */
async function firstRows(
  database: TableReader,
  span: Span,
  columns: readonly Column[],
  maxBytes: number,
): Promise<{ readonly batch: Batch; readonly isWhole: boolean }> {
  const batches: Batch[] = [];
  let room = maxBytes;
  for await (const group of database.groups(span.from > span.to ? [] : [span.table]))
    for await (const { batch } of database.rows(group, columns, span)) {
      const bytes = batchBytes(batch);
      if (bytes >= room) {
        batches.push(sliceBatch(batch, 0, Math.ceil((batch.rows * room) / bytes)));
        return { batch: concatBatches(batches, columns), isWhole: false };
      }
      batches.push(batch);
      room -= bytes;
    }
  return { batch: concatBatches(batches, columns), isWhole: true };
}

/** The spans under the target's names; undefined for those of tables without a copy. */
async function ownSpans(
  copies: Copies,
  { layout, spans }: RequestOf<Calls['digest']>,
): Promise<{ readonly schema: SchemaCopy; readonly spans: (Span | undefined)[] }> {
  const tables = [...new Map(spans.map((span) => [span.table, tableOfSpan(span)])).values()];
  const matches = await copies.match(layout, tables);
  const names = new Map(
    tables.map((table, i) => [table.name, copies.nameOf(table, matches.tables[i])]),
  );
  return {
    schema: new SchemaCopy(copies, layout, matches),
    spans: spans.map((span) => {
      const table = names.get(span.table);
      return table === undefined || isTooLong(table) ? undefined : { ...span, table };
    }),
  };
}
