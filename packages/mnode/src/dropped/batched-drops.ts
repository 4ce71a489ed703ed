import { TABLE_NAME_MAX, assert, invalidOperation } from '@tdnode/common';
import type {
  Dropped,
  RequestOf,
  ResponseOf,
  SdbRecord,
  Service,
  TableMeta,
  Undoable,
  batchedDropCalls,
} from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { dropFound } from '../catalog/drop-table.ts';
import { nameTaken, tableMeta } from '../catalog/tables.ts';
import { commit, stateOf, type Context } from '../context.ts';
import type { SerializeDropWork } from '../pipes/copy-service.ts';
import { currentNames } from '../pipes/current-names.ts';
import { undropRemovalRecords } from '../pipes/removals.ts';
import { permittedTables } from '../rights/permitted-tables.ts';
import { TableRights, requireSomeTable } from '../rights/table-rights.ts';
import type { DbState } from '../sdb/db-state.ts';
import type { Undropped } from '../sdb/dropped.ts';
import { undoLossRecords } from '../streams/loss-records.ts';
import { removalRecords } from '../undo/undoables.ts';

type Calls = typeof batchedDropCalls;
type DropRequest = RequestOf<Calls['dropChildTables']>;

/** A commit is applied without a pause. */
const UNDROPS_PER_STEP = 500;

/**
 * The steps of `drop tables` and of its undo. Each table becomes a dropped object of its own, as after
 * `drop table`, and carries the id of the change.
 */
export function batchedDropService(context: Context, serialize: SerializeDropWork): Service<Calls> {
  return {
    dropChildTables: (request) => dropStep(context, request),
    undropChildTables: (request) => serialize(() => undoStep(context, request)),
  };
}

async function dropStep(context: Context, request: DropRequest): Promise<number> {
  const { db: name, undoId, tables } = request;
  const writable = await writableTables(context, request);
  const find = (): TableMeta[] => {
    const db = dbByName(context, name);
    // An undo that has ended meanwhile would miss these tables.
    if (undoId !== undefined) requireChange(db, undoId);
    return childTables(db, writable);
  };
  const { dropped } = dbByName(context, name);
  // The response to an earlier attempt may have been lost.
  const earlier = tables.filter(
    ({ uid }) => undoId !== undefined && dropped.get(uid)?.undoId === undoId,
  );
  const found = await dropFound(context, find, { step: { undoId } });
  return earlier.length + found.length;
}

/** Since the statement began, a table may have changed hands, or a grant been revoked. */
async function writableTables(
  context: Context,
  { db: name, user, tables }: DropRequest,
): Promise<DropRequest['tables']> {
  requireSomeTable(context, user, name, ['write']);
  const db = dbByName(context, name);
  const rights = new TableRights(stateOf(context), db, [user]);
  if (rights.hasAll('write')) return tables;
  const permitted = await permittedTables(context, rights, ['write'], childTables(db, tables));
  return permitted.filter((table) => table !== undefined);
}

/** Those that still exist, under any name. */
function childTables(db: DbState, tables: DropRequest['tables']): TableMeta[] {
  return Array.from(currentNames(db, tables).values(), (name) => tableMeta(db, name)!);
}

function requireChange({ undoables }: DbState, id: number): Undoable {
  const change = undoables.get(id);
  if (change !== undefined) return change;
  throw invalidOperation('no such change', `change ${id} was undone or purged meanwhile`);
}

async function undoStep(
  context: Context,
  request: RequestOf<Calls['undropChildTables']>,
): Promise<ResponseOf<Calls['undropChildTables']>> {
  const db = dbByName(context, request.db);
  const change = requireChange(db, request.id);
  if (!db.schemaByUid.has(change.schemaUid))
    throw invalidOperation(
      'undo failed',
      `supertable ${change.table.name} is dropped; undrop it first`,
    );
  const { undrops, lost } = planStep(db, change);
  if (undrops.length === 0) {
    // In the same step as the search, so that a drop which still runs can add no table in between.
    const losses = lost === 0 ? undoLossRecords(context, change) : [];
    await commit(context, [...losses, ...removalRecords(context, db, [change])]);
    return { restored: [], lost };
  }
  await commit(context, [
    ...undrops.map(({ entry, name }): SdbRecord => ({
      kind: 'undrop',
      db: db.name,
      id: entry.id,
      name,
    })),
    ...undropRemovalRecords(context, db, undrops),
  ]);
  context.cluster.wake();
  const restored = undrops.map(({ entry, name }) => ({ name: entry.name, newName: name }));
  return { restored, lost };
}

/** The next tables of a change, and the number of those known so far that cannot return. */
function planStep(
  db: DbState,
  { id: undoId, effect }: Undoable,
): { undrops: Undropped[]; lost: number } {
  const vgIds = new Set(db.vgroups.map(({ vgId }) => vgId));
  const byName = new Map<string, Undropped>();
  const isTaken = (name: string): boolean => byName.has(name) || nameTaken(db, name);
  assert(effect.kind === 'tables', 'only the change of drop tables is undone here');
  let lost = effect.purged;
  for (const entry of db.dropped.values()) {
    if (entry.undoId !== undoId) continue;
    if (!vgIds.has(entry.vgIds[0]!)) {
      lost++;
      continue;
    }
    const name = freeName(entry, undoId, isTaken);
    byName.set(name, { entry, name });
    if (byName.size === UNDROPS_PER_STEP) break;
  }
  return { undrops: [...byName.values()], lost };
}

/** A sender that is still running has created its table again, and the earlier rows must return anyway. */
function freeName(entry: Dropped, firstSuffix: number, isTaken: (name: string) => boolean): string {
  let { name } = entry;
  for (let suffix = firstSuffix; isTaken(name); suffix++) {
    name = `${entry.name}_${suffix}`;
    if (Buffer.byteLength(name) > TABLE_NAME_MAX) name = `t${entry.id}_${suffix}`;
  }
  return name;
}
