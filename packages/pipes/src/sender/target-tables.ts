/** Lists and reads the target's tables: the other direction of a comparison. */
import type { SourceTable, TableCursor } from '@tdnode/contracts';
import { inGroups } from '@tdnode/coordinator';
import type { Block, Layout, ListedTable, Span } from '../protocol/calls.ts';
import { FIRST_TABLE, bareLayout } from '../protocol/tables.ts';
import type { Pipe } from './pipe.ts';
import { fatesOf } from './source-tables.ts';

/** Tables of one of the target's schemas. The layout has no columns. */
export interface TargetTables {
  readonly layout: Layout;
  readonly tables: readonly ListedTable[];
}

/** A table that the source lacks, with its number of rows in the time that both ends keep. */
export interface ExtraTable extends ListedTable {
  readonly rows: number;
}

/**
 * Lists the tables that may be copies of the source's: all, or those of one supertable. Each copied
 * supertable comes first without tables.
 */
export async function* listTarget(pipe: Pipe, only?: SourceTable): AsyncGenerator<TargetTables> {
  const supertable = only ?? (await ownSupertable(pipe));
  let after: TableCursor | undefined = FIRST_TABLE;
  while (after !== undefined) {
    const page = await pipe.target.list({ supertable, after });
    for (const schema of page.schemas) {
      const tables = schema.tables.filter(({ name }) => pipe.scope.includes(schema.name, name));
      const isSupertable = schema.tables.length === 0 && pipe.scope.includes(schema.name);
      if (tables.length > 0 || isSupertable) yield { layout: bareLayout(schema), tables };
    }
    after = page.next;
  }
}

/** Those of the tables that the source lacks. One whose rows have all expired at the source is no difference. */
export async function extraTablesOf(
  pipe: Pipe,
  { layout, tables }: TargetTables,
): Promise<ExtraTable[]> {
  const extra: ExtraTable[] = [];
  for (const some of inGroups(await lackedBySource(pipe, tables))) {
    const described = await pipe.target.describe({ layout, tables: some });
    if (described === undefined) continue; // dropped meanwhile
    const names = new Set(described.tables.map(({ name }) => name));
    const existing = some.filter(({ name }) => names.has(name));
    const range = pipe.kept(layout.name, 'both');
    const digests = await pipe.target.digest({
      layout: timesOnly(described.layout),
      spans: existing.map((one) => ({ ...one, ...range, table: one.name, times: undefined })),
    });
    for (const [i, { rows }] of digests.entries())
      if (rows > 0) extra.push({ ...existing[i]!, rows });
  }
  return extra;
}

/** Those tables that the source has neither by their uids nor by their names. */
export async function lackedBySource<T extends SourceTable>(
  pipe: Pipe,
  tables: readonly T[],
): Promise<T[]> {
  const fates = await fatesOf(pipe, tables);
  const unknown = tables.filter(
    ({ uid }) => uid === undefined || fates.get(uid)?.kind !== 'exists',
  );
  const names = new Set<string>();
  for await (const group of pipe.source.groups(unknown.map(({ name }) => name)))
    for (const { name } of [group.layout, ...group.tables]) names.add(name);
  return unknown.filter(({ name }) => !names.has(name));
}

/** Whether an extra table stands for one of the source's. At a former source, all its own tables do. */
export function isLeftOver(pipe: Pipe, table: ListedTable): boolean {
  return table.isCopy || pipe.scope.isMirror;
}

/** Yields the target's rows in these spans. */
export async function* readTarget(
  pipe: Pipe,
  layout: Layout,
  all: readonly Omit<Span, 'times'>[],
): AsyncGenerator<Block> {
  for (const some of inGroups(all)) {
    let spans: readonly Span[] = some.map((span) => ({ ...span, times: undefined }));
    while (spans.length > 0) {
      const { block, rest } = await pipe.target.read({ layout, spans });
      if (block.batch.rows > 0) yield block;
      spans = rest;
    }
  }
}

/** The layout with just its timestamp. */
export function timesOnly(layout: Layout): Layout {
  return { ...layout, columns: layout.columns.slice(0, 1), tags: [] };
}

async function ownSupertable({ supertable, source }: Pipe): Promise<SourceTable | undefined> {
  if (supertable === undefined) return undefined;
  return (await source.table(supertable)) ?? { name: supertable };
}
