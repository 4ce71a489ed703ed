/** The calls `write` and `correct`. */
import { TaosError, type DbOptions, type SubmitMode } from '@tdnode/common';
import type { RowSet, TableMeta } from '@tdnode/contracts';
import { withTicks } from '@tdnode/query';
import { printTableName } from '@tdnode/sql';
import { isPermanent, type DataService } from '@tdnode/taosc';
import { filterBlock } from '../protocol/blocks.ts';
import type { Block, Conflict, Written } from '../protocol/calls.ts';
import { MISSING, schemaConflict, type Copies } from './copies.ts';

/** Stores the rows of all tables that are ready for them, and returns the others as conflicts. */
export async function write(
  copies: Copies,
  { mode, blocks }: { readonly mode: SubmitMode; readonly blocks: readonly Block[] },
  writer: Pick<DataService, 'writeRows'>,
  { precision, keep }: DbOptions,
): Promise<Written> {
  const { database, sender } = copies;
  const conflicts: Conflict[] = [];
  const ready: { readonly schema: TableMeta; block: Block }[] = [];
  for (const block of blocks) {
    const state = await copies.grow(block.layout, { creates: false });
    if (state.kind === 'fits') ready.push({ schema: state.meta, block });
    else conflicts.push(schemaConflict(block.layout, state));
  }
  const store = async (): Promise<Written> => {
    const sets = ready.map(({ schema, block: { layout, tables, batch } }): RowSet => ({
      db: database.name,
      schemaUid: schema.uid,
      columns: layout.columns,
      tables: tables.map(({ name, rows }) => ({ name: copies.nameOf(name), rows, tags: [] })),
      batch: precision === 'ns' ? withTicks(batch, layout.columns) : batch,
    }));
    const {
      rows,
      expired,
      refused,
      refusals: [first],
    } = await writer.writeRows(
      { sets, mode, isPartial: true, copiedFrom: sender.id },
      { user: copies.tables.user, signal: database.account },
    );
    if (mode !== 'insert')
      for (const { schema, block } of ready)
        copies.tables.audit(`${mode} ${block.batch.rows} rows of ${printTableName(schema)}`);
    const tooOld = expired === 0 ? '' : `they are older than its keep ${keep[2]}`;
    const reason = first === undefined ? tooOld : `${first.table}: ${first.reason}`;
    return { conflicts, rows, rejected: expired + refused, reason };
  };
  try {
    return await store();
  } catch (error) {
    if (!(error instanceof TaosError) || !isPermanent(error)) throw error;
  }
  // A table was dropped or replaced here. That is rare, so the tables are looked up only now.
  for (const entry of ready) {
    const names = entry.block.tables.map(({ name }) => name);
    const { found } = await copies.find(entry.schema, names);
    for (const name of names) if (!found.has(name)) conflicts.push({ name, reason: MISSING });
    entry.block = filterBlock(entry.block, (name) => found.has(name));
  }
  return store();
}
