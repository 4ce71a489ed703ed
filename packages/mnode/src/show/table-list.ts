/**
 * `show tables`. A database may have a million tables, so the result is built in columns, one page
 * per event loop iteration. The list is a snapshot; the tids are fetched from the vnodes
 * afterwards.
 */
import {
  MAX_BATCH_ROWS,
  TaosError,
  exactText,
  f64Vector,
  yieldToEventLoop,
  isStateTableName,
  type Batch,
  type F64Vector,
  type VgId,
} from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { Show } from '@tdnode/sql';
import { unavailabilityOf, findVgroup } from '../cluster/view.ts';
import { requireShownDb, stateOf, type Context } from '../context.ts';
import { ListedTables } from '../rights/listed-tables.ts';
import type { DbState } from '../sdb/db-state.ts';
import { nameFilter } from './like.ts';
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
  readonly names: Uint8Array[];
  readonly supertables: Uint8Array[];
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
  const pages = await listTables(db, what, nameFilter(like), isListed);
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

/** Pages through a snapshot of the tables, yielding to the event loop after each page. */
async function listTables(
  db: DbState,
  what: Show['what'],
  accepts: ((name: string) => boolean) | undefined,
  isListed: ((name: string, schema: number) => boolean) | undefined,
): Promise<TablePage[]> {
  const list = db.tables.list();
  const schemas = db.schemas.map((schema): SchemaCells | undefined =>
    schema === undefined ||
    isStateTableName(schema.name) ||
    what === (schema.isStable ? 'normal tables' : 'child tables')
      ? undefined
      : {
          supertable: schema.isStable ? encoder.encode(schema.name) : noName,
          width: schema.schema.columns.length,
        },
  );
  const pages: TablePage[] = [];
  for (let position = 0; position < list.length; position++) {
    if (position > 0 && position % MAX_BATCH_ROWS === 0) await yieldToEventLoop();
    const name = list.name(position);
    if (name === undefined || accepts?.(exactText(name)) === false) continue;
    const { uid, vgId, schema, created } = list.row(position);
    const cells = schemas[schema];
    if (cells === undefined) continue; // a kind of table that is not listed
    if (isListed?.(exactText(name), schema) === false) continue;
    let page = pages.at(-1);
    if (page === undefined || page.names.length === MAX_BATCH_ROWS) pages.push((page = newPage()));
    const { supertable, width } = cells;
    const row = page.names.push(name) - 1;
    page.supertables.push(supertable);
    page.created[row] = created;
    page.widths[row] = width;
    page.uids[row] = uid;
    page.vgIds[row] = vgId;
  }
  return pages;
}

function newPage(): TablePage {
  const numbers = (): Float64Array => new Float64Array(MAX_BATCH_ROWS);
  return {
    names: [],
    supertables: [],
    created: numbers(),
    widths: numbers(),
    uids: numbers(),
    tids: numbers(),
    vgIds: numbers(),
  };
}

/** Fetches the tids from each vgroup. They stay 0 if the vgroup is unavailable. */
async function fillTids(context: Context, page: TablePage): Promise<void> {
  const rows = page.names.length;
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
  const rows = page.names.length;
  const whole = (data: Float64Array): F64Vector => f64Vector(data.subarray(0, rows), 0);
  return {
    rows,
    columns: [
      stringVector(page.names),
      whole(page.created),
      whole(page.widths),
      stringVector(page.supertables),
      whole(page.uids),
      whole(page.tids),
      whole(page.vgIds),
    ],
  };
}
