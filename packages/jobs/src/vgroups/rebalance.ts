/** `explain balance`, `balance database` and `alter database … vgroups`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, TaosError } from '@tdnode/common';
import type { AdminResult } from '@tdnode/contracts';
import {
  bigint,
  commit,
  dbByName,
  float,
  hasDiskSpace,
  int,
  marksRecord,
  newMove,
  placeableDnodes,
  placementScore,
  rowsResult,
  shownDatabases,
  shownVgroups,
  stateOf,
  text,
  zonesOf,
  type Cell,
  type Context,
  type DbState,
} from '@tdnode/mnode';
import type { Job } from '../jobs.ts';
import { loadShares, piecesOf, planByLoad, type LoadPlan, type VgroupLoad } from './load-plan.ts';
import type { Loads } from './loads.ts';
import { requireVgroup, splitVgroup } from './split.ts';

const POLL_MS = 100;

const COLUMNS = [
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

/** The dnodes that may get vnodes, the least loaded by score first. */
function candidates(context: Context): number[] {
  const { mnodeEqualVnodeNum } = context.config.cluster;
  return placeableDnodes(context)
    .filter(hasDiskSpace)
    .sort((a, b) => placementScore(a, mnodeEqualVnodeNum) - placementScore(b, mnodeEqualVnodeNum))
    .map(({ id }) => id);
}

function planOf(context: Context, loads: Loads, db: DbState): LoadPlan {
  const zoneOf = zonesOf(stateOf(context));
  return planByLoad(loads.forPlanning(db), candidates(context), db.options.replica, zoneOf);
}

/**
 * One row per vgroup and per dnode of each database. `skew` is the row's load divided by the mean
 * of its kind.
 */
export function explainBalance(
  context: Context,
  loads: Loads,
  name: string | undefined,
): AdminResult {
  const dbs = name === undefined ? shownDatabases(stateOf(context)) : [dbByName(context, name)];
  const rows = dbs.flatMap((db): Cell[][] => {
    const vgroups = loads.of(db);
    const shares = loadShares(loads.forPlanning(db));
    const plan = planOf(context, loads, db);
    const dnodeIds = [
      ...new Set([...candidates(context), ...vgroups.flatMap((one) => one.replicas)]),
    ];
    const copies = vgroups.reduce((sum, { replicas }, i) => sum + shares[i]! * replicas.length, 0);
    const ofVgroups = vgroups.map((vgroup, i) => {
      const { vgId, replicas } = vgroup;
      const skew = rounded(shares[i]! * vgroups.length);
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
    const ofDnodes = dnodeIds
      .sort((a, b) => a - b)
      .map((id) => {
        const own = vgroups.filter(({ replicas }) => replicas.includes(id));
        const load = own.reduce((sum, vgroup) => sum + shares[vgroups.indexOf(vgroup)]!, 0);
        const skew = copies === 0 ? 0 : rounded((load * dnodeIds.length) / copies);
        return [db.name, 'dnode', id, String(id), ...totals(own), skew, ''];
      });
    return vgroups.length === 0 ? [] : [...ofVgroups, ...ofDnodes];
  });
  return rowsResult(COLUMNS, rows);
}

function totals(vgroups: readonly VgroupLoad[]): number[] {
  return (['tables', 'bytes', 'rowsPerSecond'] as const).map((name) =>
    vgroups.reduce((sum, vgroup) => sum + vgroup[name], 0),
  );
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}

function stepsFor({ splits, moves }: LoadPlan, vgId: number): string {
  const own = splits.filter((split) => split.vgId === vgId);
  const places = own.map(({ replicas }) => `dnode ${replicas.join('+')}`).join(', ');
  return [
    ...(own.length === 0 ? [] : [`split into ${own.length + 1}, new on ${places}`]),
    ...moves.flatMap((move) =>
      move.vgId === vgId ? [`move from dnode ${move.source} to ${move.target}`] : [],
    ),
  ].join('; ');
}

/** Executes the plan of `explain balance`, and pins the vgroups to their resulting dnodes. */
export async function balanceDatabase(
  context: Context,
  job: Job,
  loads: Loads,
  name: string,
): Promise<string> {
  await pin(context, dbByName(context, name));
  for (const { vgId } of dbByName(context, name).vgroups) await untilAtRest(context, job, vgId);
  const { splits, moves, skew } = planOf(context, loads, dbByName(context, name));
  for (const split of splits) await splitVgroup(context, job, split);
  for (const { vgId, source, target } of moves) {
    job.message = `moving vgroup ${vgId} from dnode ${source} to dnode ${target}`;
    await untilAtRest(context, job, vgId);
    const { db, vgroup } = requireVgroup(context, vgId);
    const move = newMove(vgroup, { target, source });
    await commit(context, [{ kind: 'setMove', db: db.name, vgId, move }]);
    await untilAtRest(context, job, vgId);
    if (!requireVgroup(context, vgId).vgroup.replicas.includes(target))
      throw new TaosError(ErrorCode.MND_DNODE_NOT_FREE, undefined, {
        detail: `vgroup ${vgId} did not move to dnode ${target}; see the mnode's log`,
      });
  }
  return `splits: ${splits.length}, moves: ${moves.length}, skew of the busiest dnode: ${rounded(skew)}`;
}

async function pin(context: Context, db: DbState): Promise<void> {
  const pinnedAt = stateOf(context).nextDnodeId;
  const records = db.vgroups.map((vgroup) => marksRecord({ db, vgroup }, { pinnedAt }));
  if (records.length > 0) await commit(context, records);
}

async function untilAtRest(context: Context, job: Job, vgId: number): Promise<void> {
  job.signal.throwIfAborted();
  while (requireVgroup(context, vgId).vgroup.move !== undefined) {
    await sleep(POLL_MS);
    job.signal.throwIfAborted();
  }
}

/**
 * Splits the vgroups into pieces of similar load until there are `count`, or until each has one
 * table. It never merges.
 */
export async function splitUntil(
  context: Context,
  job: Job,
  loads: Loads,
  { name, count }: { readonly name: string; readonly count: number },
): Promise<string> {
  const vgroups = loads.forPlanning(dbByName(context, name));
  const pieces = piecesOf(vgroups, count);
  for (const [i, { vgId }] of vgroups.entries())
    for (let parts = pieces[i]!; parts > 1; parts--)
      await splitVgroup(context, job, { vgId, parts });
  const { length } = shownVgroups(dbByName(context, name));
  const why = length > count ? ': vgroups are never merged' : ': it has too few tables for more';
  return `${name} has ${length} vgroups${length === count ? '' : why}`;
}
