/** `explain drop …`: what a drop would do to stored statements. It changes nothing. */
import type { AdminResult, Session, TableMeta } from '@tdnode/contracts';
import type { ExplainDrop } from '@tdnode/sql';
import { databaseToDrop } from '../catalog/databases.ts';
import { tablesToDrop } from '../catalog/drop-table.ts';
import { userToDrop } from '../catalog/users.ts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { pipesCopyingRemovals } from '../pipes/removals.ts';
import { rollupsBuiltOn } from '../rollups/follow-source.ts';
import type { SdbState } from '../sdb/state.ts';
import { rowsResult, text, type Cell } from '../show/rows.ts';
import { viewToDrop } from '../views/views.ts';
import type { Needs } from './needs.ts';
import { mayList } from './show-statements.ts';
import { StoredGraph, inSlices, outlineStored } from './stored-graph.ts';

/**
 * `blocks`: the statement prevents the drop. `broken`: it stays, but cannot work. `dropped`: it goes
 * too. `copies`: it is a pipe that repeats the drop at its target.
 */
type Effect = 'blocks' | 'broken' | 'dropped' | 'copies';

/** Returns undefined for a statement that the drop does not concern. */
type EffectOn = (needs: Needs) => Effect | undefined;

const COLUMNS = [text('effect', 7), text('kind', 6), text('name', 520), text('owner', 24)];

const NO_EFFECT: EffectOn = () => undefined;

/** One row per statement concerned. Like the drop, it throws TaosError if there is no such object. */
export async function explainDrop(
  context: Context,
  { drop }: ExplainDrop,
  session: Session,
): Promise<AdminResult> {
  const user = requireUser(context, session.user);
  await outlineStored(context);
  const graph = new StoredGraph(stateOf(context));
  const effectOn = effectsOf(context, graph, drop, session);
  const rows: Cell[][] = [];
  await inSlices(graph.all, (needs) => {
    const effect = effectOn(needs);
    if (effect === undefined) return;
    const { entry } = needs;
    // As for a refused schema change, a user learns only the owner of what they may not list.
    const identity = mayList(user, entry) ? [entry.kind, entry.name] : ['', ''];
    rows.push([effect, ...identity, entry.user]);
  });
  return rowsResult(COLUMNS, rows);
}

function effectsOf(
  context: Context,
  graph: StoredGraph,
  drop: ExplainDrop['drop'],
  session: Session,
): EffectOn {
  switch (drop.kind) {
    case 'dropTable':
      return effectsOfTables(stateOf(context), graph, tablesToDrop(context, drop, session));
    case 'dropView': {
      const view = viewToDrop(context, drop, session);
      return view === undefined ? NO_EFFECT : effectsOfView(graph, view);
    }
    case 'dropDatabase': {
      const db = databaseToDrop(context, drop);
      return db === undefined ? NO_EFFECT : effectsOfDatabase(graph, db.name);
    }
    case 'dropUser': {
      // Root takes over the user's continuous queries, and the other kinds do not run as their owner.
      const { name } = userToDrop(context, drop, session);
      return ({ entry }) => (entry.kind === 'alert' && entry.user === name ? 'broken' : undefined);
    }
  }
}

function effectsOfTables(
  { dbs }: SdbState,
  graph: StoredGraph,
  tables: readonly TableMeta[],
): EffectOn {
  const uids = new Set(tables.map(({ uid }) => uid));
  // Child tables go with their supertable.
  const isDropped = ({ uid, schemaUid }: TableMeta): boolean =>
    uids.has(uid) || uids.has(schemaUid);
  const readers = graph.readers(({ sources }) => sources.some(isDropped));
  const rollupUids = new Set<number>();
  const pipeUids = new Set<number>();
  for (const dbName of new Set(tables.map(({ db }) => db))) {
    const db = dbs.get(dbName)!;
    const own = tables.filter((table) => table.db === dbName);
    const schemaNames = own.map(({ name, stableName }) => stableName ?? name);
    for (const { table } of rollupsBuiltOn(db, own)) rollupUids.add(table.uid);
    for (const { uid } of pipesCopyingRemovals(db, schemaNames)) pipeUids.add(uid);
  }
  return (needs) => {
    const { entry, target } = needs;
    if (entry.kind === 'tsma' && rollupUids.has(entry.uid)) return 'blocks';
    if (entry.kind === 'pipe' && pipeUids.has(entry.uid)) return 'copies';
    if (target !== undefined && isDropped(target)) return 'dropped';
    return readers.has(needs) ? 'broken' : undefined;
  };
}

function effectsOfView(graph: StoredGraph, view: Pick<TableMeta, 'db' | 'name'>): EffectOn {
  const readers = graph.readers(({ named }) =>
    named.some(({ db, name }) => db === view.db && name === view.name),
  );
  return (needs) => (readers.has(needs) ? 'broken' : undefined);
}

function effectsOfDatabase(graph: StoredGraph, name: string): EffectOn {
  const readers = graph.readers(({ named }) => named.some(({ db }) => db === name));
  return (needs) => {
    if (needs.entry.db === name) return 'dropped';
    return readers.has(needs) ? 'broken' : undefined;
  };
}
