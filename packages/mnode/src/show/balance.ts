/** `show cluster balance`, `show cluster moves` and `explain balance`: what the planner sees and intends. */
import { mayAccess } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import { forecast, type Forecast } from '../balance/forecast.ts';
import type { MoveGoal, PlannedMove } from '../balance/input.ts';
import type { Layout } from '../balance/layout.ts';
import type { Measured } from '../balance/load-meter.ts';
import { Outlook } from '../balance/outlook.ts';
import { sumOf } from '../balance/shares.ts';
import { shareOf, totalOf, type Weight } from '../balance/weights.ts';
import { dbByName } from '../catalog/databases.ts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { isHidden, shownVgroups, type DbState } from '../sdb/db-state.ts';
import { shownDatabases, shownNameOf } from '../sdb/stranded.ts';
import { bigint, float, int, rowsResult, smallint, text, type Cell } from './rows.ts';

/** A vgroup where it is now. */
interface ShownVgroup extends Measured {
  readonly vgId: number;
  readonly replicas: readonly number[];
  readonly leader: number | undefined;
  readonly weight: Weight;
}

/** What a dnode holds of one database. */
interface ShownDnode {
  readonly id: number;
  readonly own: readonly ShownVgroup[];
  /** The part of all replicas that it should hold. */
  readonly fairShare: number;
}

const balanceColumns = [
  text('db_name', 64),
  smallint('dnode'),
  int('vnodes'),
  int('leaders'),
  bigint('bytes'),
  bigint('rows_per_second'),
  float('bytes_percent'),
  float('writes_percent'),
  float('fair_percent'),
  text('status', 512),
];

/** One row per database and dnode. The status is that of the database. */
export function showClusterBalance(context: Context, session: Session): AdminResult {
  const { planner } = context.cluster;
  const layout = planner.layout();
  const outlook = new Outlook(planner);
  const databases = visibleDatabases(context, session).filter((db) => shownVgroups(db).length > 0);
  const rows = databases.flatMap((db) => {
    const { dnodes } = holdingsOf(context, layout, db);
    const all = dnodes.flatMap(({ own }) => own);
    const allBytes = sum(all, 'bytes');
    const allWrites = sum(all, 'recentRowsPerSecond');
    const status = outlook.statusOf(db);
    return dnodes.map(({ id, own, fairShare }): Cell[] => {
      const bytes = sum(own, 'bytes');
      const writes = sum(own, 'recentRowsPerSecond');
      const leaders = own.filter(({ leader }) => leader === id).length;
      const shares = [ratio(bytes, allBytes), ratio(writes, allWrites), fairShare];
      const percents = shares.map((share) => rounded(100 * share));
      return [db.name, id, own.length, leaders, bytes, writes, ...percents, status];
    });
  });
  return rowsResult(balanceColumns, rows);
}

const moveColumns = [
  text('db_name', 64),
  int('vgroup'),
  text('action', 6),
  text('from_dnode', 32),
  text('to_dnode', 32),
  bigint('bytes'),
  text('state', 7),
  text('reason', 256),
  text('waits_for', 512),
];

/** One row per move or split that is running, planned, or needed but blocked. */
export function showClusterMoves(context: Context, session: Session): AdminResult {
  const { cluster } = context;
  const outlook = new Outlook(cluster.planner);
  const { state } = cluster;
  // Dropped databases move too, and no grant names them.
  const isSuper = requireUser(context, session.user).privilege === 'super';
  const databases = isSuper ? [...state.dbs.values()] : visibleDatabases(context, session);
  const rows = databases.flatMap((db) => {
    const name = shownNameOf(state, db);
    const { splits, moves, blocked, blockedSplit, pause } = outlook.prospectOf(db);
    const rowOf = (move: PlannedMove, action: string, phase: string, wait: string): Cell[] => {
      const { vgId, source, target, bytes, reason } = move;
      const [from, to] = [source, target].map((id) => (id === 0 ? '' : String(id)));
      return [name, vgId, action, from!, to!, bytes, phase, reason, wait];
    };
    return [
      ...runningMoves(context, db).map((move) =>
        rowOf(move, actionOf(move), 'running', cluster.moveWaitOf(move.vgId) ?? ''),
      ),
      ...splits.map(({ vgId, replicas, bytes, reason }): Cell[] => {
        const copied = bytes * replicas.length;
        return [name, vgId, 'split', '', replicas.join(','), copied, 'planned', reason, pause];
      }),
      ...moves.map((move) => rowOf(move, actionOf(move), 'planned', pause)),
      ...blocked.map((move) =>
        rowOf(move, move.source === 0 ? 'add' : 'move', 'blocked', move.obstacle),
      ),
      ...(blockedSplit === undefined ? [] : [blockedSplit]).map((split) => {
        const copies = { source: 0, target: 0, bytes: split.bytes * db.options.replica };
        return rowOf({ ...split, ...copies }, 'split', 'blocked', split.obstacle);
      }),
    ];
  });
  return rowsResult(moveColumns, rows);
}

function runningMoves({ cluster: { planner } }: Context, db: DbState): PlannedMove[] {
  const loads = planner.meter.of(db);
  return db.vgroups.flatMap(({ vgId, move }, i) => {
    if (move === undefined) return [];
    const bytes = move.target === 0 ? 0 : loads[i]!.copyBytes;
    const reason = planner.reasonOf(vgId) ?? 'an earlier mnode master began it';
    return [{ ...move, vgId, bytes, reason }];
  });
}

function actionOf({ source, target }: MoveGoal): string {
  if (target === 0) return 'remove';
  return source === 0 ? 'add' : 'move';
}

const explainColumns = [
  text('db_name', 64),
  text('kind', 6),
  int('id'),
  text('dnodes', 32),
  int('tables'),
  bigint('bytes'),
  bigint('rows_per_second'),
  float('skew'),
  text('plan', 1024),
];

/**
 * One row per vgroup and per dnode of each database, with what `balance database` would do. `skew` is
 * a vgroup's load divided by the mean, and a dnode's divided by its fair share.
 */
export function explainBalance(context: Context, name: string | undefined): AdminResult {
  const { planner } = context.cluster;
  const layout = planner.layout();
  const dbs = name === undefined ? shownDatabases(stateOf(context)) : [dbByName(context, name)];
  const rows = dbs.flatMap((db): Cell[][] => {
    const { vgroups, dnodes } = holdingsOf(context, layout, db);
    if (vgroups.length === 0) return [];
    const plan = forecast(layout, layout.database(db.name), planner.splits.orderedRule(layout, db));
    const total = weightOf(vgroups);
    const ofVgroups = vgroups.map((vgroup): Cell[] => {
      const { vgId, replicas, weight } = vgroup;
      const skew = rounded(shareOf(weight, total) * vgroups.length);
      return [
        db.name,
        'vgroup',
        vgId,
        replicas.join(','),
        ...totals([vgroup]),
        skew,
        stepsFor(plan, vgId),
      ];
    });
    const ofReplicas = weightOf(dnodes.flatMap(({ own }) => own));
    const ofDnodes = dnodes.map(({ id, own, fairShare }): Cell[] => {
      const { bytes, writes } = weightOf(own);
      const share = Math.max(ratio(bytes, ofReplicas.bytes), ratio(writes, ofReplicas.writes));
      // A dnode that is being emptied has no share, so it is compared with the mean.
      const skew = fairShare === 0 ? share * dnodes.length : share / fairShare;
      return [db.name, 'dnode', id, String(id), ...totals(own), rounded(skew), ''];
    });
    return [...ofVgroups, ...ofDnodes];
  });
  return rowsResult(explainColumns, rows);
}

function stepsFor({ splits, moves }: Forecast, vgId: number): string {
  const ownSplits = splits.filter((split) => split.vgId === vgId);
  const ownMoves = moves.filter((move) => move.vgId === vgId);
  const places = ownSplits.map(({ replicas }) => `dnode ${replicas.join('+')}`).join(', ');
  return [
    ...(ownSplits.length === 0 ? [] : [`split into ${ownSplits.length + 1}, new on ${places}`]),
    ...ownMoves.map(({ source, target }) => `move from dnode ${source} to ${target}`),
  ].join('; ');
}

/** Returns a database's vgroups, and the dnodes that have some of them or should. */
function holdingsOf(
  context: Context,
  layout: Layout,
  db: DbState,
): { readonly vgroups: readonly ShownVgroup[]; readonly dnodes: readonly ShownDnode[] } {
  const loads = context.cluster.planner.meter.of(db);
  const vgroups = layout
    .piecesOf(db)
    .map(({ vgroup, weight }, i) => ({ ...loads[i]!, ...vgroup, weight }))
    .filter((_, i) => !isHidden(db.vgroups[i]!));
  const shares = layout.evenness.sharesFor(db.options.replica);
  const allShares = sumOf(shares);
  const fair = new Map(layout.evenness.members.map(({ id }, i) => [id, shares[i]! / allShares]));
  const ids = new Set([...fair.keys(), ...vgroups.flatMap(({ replicas }) => replicas)]);
  const dnodes = [...ids]
    .sort((a, b) => a - b)
    .map((id) => ({
      id,
      own: vgroups.filter(({ replicas }) => replicas.includes(id)),
      fairShare: fair.get(id) ?? 0,
    }));
  return { vgroups, dnodes };
}

function visibleDatabases(context: Context, session: Session): DbState[] {
  const user = requireUser(context, session.user);
  return shownDatabases(stateOf(context)).filter(({ name }) =>
    mayAccess(user, { db: name, right: 'any' }),
  );
}

function totals(vgroups: readonly ShownVgroup[]): number[] {
  return [sum(vgroups, 'tables'), sum(vgroups, 'fileBytes'), sum(vgroups, 'recentRowsPerSecond')];
}

function sum(loads: readonly Measured[], measure: Exclude<keyof Measured, 'isSizeKnown'>): number {
  return sumOf(loads.map((load) => Math.round(load[measure])));
}

function weightOf(vgroups: readonly ShownVgroup[]): Weight {
  return totalOf(vgroups.map(({ weight }) => weight));
}

function ratio(part: number, whole: number): number {
  return whole === 0 ? 0 : part / whole;
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}
