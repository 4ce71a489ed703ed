/**
 * `show tables`. A database may have a million tables, so the result is built in columns, one page
 * per event loop iteration. The list is a snapshot; the tids are fetched from the vnodes
 * afterwards.
 */
import {
  MAX_BATCH_ROWS,
  TaosError,
  f64Vector,
  yieldToEventLoop,
  isStateTableName,
  type Batch,
  type F64Vector,
  type StrVector,
  type VgId,
} from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { Show } from '@tdnode/sql';
import { unavailabilityOf, findVgroup } from '../cluster/view.ts';
import { requireShownDb, stateOf, type Context } from '../context.ts';
import { OWN_SCHEMA } from '../pages/table-groups.ts';
import type { TableFilter } from '../pages/table-list.ts';
import { ListedTables, type ListingTest } from '../rights/listed-tables.ts';
import type { DbState } from '../sdb/db-state.ts';
import { tableFilter } from './like.ts';
import { bigint, int, smallint, stringVector, text, time } from './rows.ts';

const columns = [
  text('table_name', 193),
  time('created_time'),
  smallint('columns'),
  text('stable_name', 195),
  bigint('uid'),
  int('tid'),
  int('vgId'),
];

/** At most 4096 tables, as columns. */
interface TablePage {
  readonly names: StrVector;
  readonly supertables: StrVector;
  readonly created: Float64Array;
  readonly widths: Float64Array;
  readonly uids: Float64Array;
  readonly tids: Float64Array;
  readonly vgIds: Float64Array;
}

const encoder = new TextEncoder();
const noName = new Uint8Array(0);

export async function showTables(
  context: Context,
  statement: Show,
  session: Session,
): Promise<AdminResult> {
  const db = requireShownDb(context, statement.db, session);
  const { what, like } = statement;
  const isListed = await ListedTables.of(context, db, session)?.test(what === 'normal tables');
  const pages = await listTables(db, what, tableFilter(like?.text), isListed);
  await context.sender.catchUp(db.vgroups);
  const batches: Batch[] = [];
  for (const page of pages) {
    await fillTids(context, page);
    batches.push(batchOf(page));
    await yieldToEventLoop();
  }
  return { kind: 'rows', columns, batches };
}

/** The cells that depend only on a table's schema. */
interface SchemaCells {
  readonly supertable: Uint8Array;
  readonly width: number;
}

/** Reads a snapshot of the tables, in time slices. */
async function listTables(
  db: DbState,
  what: Show['what'],
  filter: TableFilter,
  isListed: ListingTest | undefined,
): Promise<TablePage[]> {
  const schemas = new Map<number, SchemaCells>();
  for (const { uid, name: own, schema } of db.supertables.values())
    if (what !== 'normal tables' && !isStateTableName(own))
      schemas.set(uid, { supertable: encoder.encode(own), width: schema.columns.length });
  const list = db.tables.list({
    ...filter,
    supertable: (uid) => (uid === OWN_SCHEMA ? what !== 'child tables' : schemas.has(uid)),
  });
  const pages: TablePage[] = [];
  const names: Uint8Array[] = [];
  const supertables: Uint8Array[] = [];
  let numbers = newNumbers();
  const endPage = (): void => {
    const strings = {
      names: stringVector(names.splice(0)),
      supertables: stringVector(supertables.splice(0)),
    };
    pages.push({ ...strings, ...numbers });
  };
  await list.visit((table) => {
    const cells = schemas.get(table.schemaUid) ?? normalCells(db, table.uid);
    if (cells === undefined || isListed?.(table) === false) return;
    const row = names.push(table.name) - 1;
    supertables.push(cells.supertable);
    numbers.created[row] = table.created;
    numbers.widths[row] = cells.width;
    numbers.uids[row] = table.uid;
    numbers.vgIds[row] = table.vgId;
    if (names.length < MAX_BATCH_ROWS) return;
    endPage();
    numbers = newNumbers();
  });
  if (names.length > 0) endPage();
  return pages;
}

/** Undefined if the table has been dropped since the snapshot. */
function normalCells(db: DbState, uid: number): SchemaCells | undefined {
  const width = db.schemaByUid.get(uid)?.schema.columns.length;
  return width === undefined ? undefined : { supertable: noName, width };
}

function rowsOf({ names }: TablePage): number {
  return names.offsets.length - 1;
}

function newNumbers(): Omit<TablePage, 'names' | 'supertables'> {
  const numbers = (): Float64Array => new Float64Array(MAX_BATCH_ROWS);
  return {
    created: numbers(),
    widths: numbers(),
    uids: numbers(),
    tids: numbers(),
    vgIds: numbers(),
  };
}

/** Fetches the tids from each vgroup. They stay 0 if the vgroup is unavailable. */
async function fillTids(context: Context, page: TablePage): Promise<void> {
  const rows = rowsOf(page);
  for (const vgId of new Set(page.vgIds.subarray(0, rows))) {
    const at: number[] = [];
    for (let row = 0; row < rows; row++) if (page.vgIds[row] === vgId) at.push(row);
    const uids = Float64Array.from(at, (row) => page.uids[row]!);
    const place = findVgroup(stateOf(context), vgId);
    if (place !== undefined && unavailabilityOf(context.cluster, place) !== undefined) continue;
    try {
      const tids = await context.vnodes.tids({ vgId: vgId as VgId, uids });
      at.forEach((row, i) => (page.tids[row] = tids[i]!));
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      context.logger.warn(
        'MND',
        `vgId:${vgId} did not return table ids: ${error.detail ?? error.message}`,
      );
    }
  }
}

function batchOf(page: TablePage): Batch {
  const rows = rowsOf(page);
  const whole = (data: Float64Array): F64Vector => f64Vector(data.subarray(0, rows), 0);
  return {
    rows,
    columns: [
      page.names,
      whole(page.created),
      whole(page.widths),
      page.supertables,
      whole(page.uids),
      whole(page.tids),
      whole(page.vgIds),
    ],
  };
}
