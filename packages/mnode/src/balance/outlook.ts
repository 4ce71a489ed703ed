import type { DbState } from '../sdb/db-state.ts';
import { rollupAgainstSplit } from '../sdb/rollups.ts';
import { Draft } from './draft.ts';
import { ineligibilityOf } from './eligibility.ts';
import { TOLERATED_SKEW } from './evenness.ts';
import { reasonFor } from './exchange.ts';
import { NO_SPLITS, forecast, type BlockedSplit, type Forecast } from './forecast.ts';
import type { BalanceDatabase, BlockedMove, PlannedMove } from './input.ts';
import type { Layout } from './layout.ts';
import { planRelief, planScores } from './plan.ts';
import type { Planner } from './planner.ts';
import { planRequired } from './required-moves.ts';
import { roomText } from './space.ts';
import { SMALL_TEXT } from './split-rule.ts';
import { isImprovable, movesToCommonRest } from './spread-plan.ts';

/** Enough parts per vgroup to tell whether splits would help, without searching for the best number. */
const PROBED_PARTS = 4;

/** What has yet to begin in one database. */
export interface Prospect extends Pick<Forecast, 'splits' | 'moves'> {
  readonly blocked: readonly BlockedMove[];
  readonly blockedSplit: BlockedSplit | undefined;
  /** What the moves for balance wait for. */
  readonly pause: string;
}

/** What the planner will do by itself if the load stays as it is, and why it will do no more. */
export class Outlook {
  readonly #planner: Planner;
  readonly #draft: Draft;
  /** For the databases that will be split. */
  readonly #forecasts = new Map<string, Forecast>();
  readonly #blockedSplits = new Map<string, BlockedSplit | undefined>();
  /** The moves that even out the others. */
  readonly #evening: readonly PlannedMove[];

  constructor(planner: Planner) {
    this.#planner = planner;
    const layout = planner.layout();
    this.#draft = new Draft(layout, { isLimited: false });
    planRequired(this.#draft);
    planRelief(this.#draft);
    planScores(this.#draft);
    const splitting: BalanceDatabase[] = [];
    for (const db of planner.databases) {
      const input = layout.database(db.name);
      if (!input.isSpread) continue;
      // What follows running splits is planned only when they have ended.
      if (planner.splits.isRunning(db) || this.#forecastSplits(db)) splitting.push(input);
    }
    this.#evening = eveningMoves(layout, splitting);
  }

  prospectOf(db: DbState): Prospect {
    const { layout, moves, blocked } = this.#draft;
    const input = layout.database(db.name);
    const vgIds = new Set(db.vgroups.map(({ vgId }) => vgId));
    const isOwn = ({ vgId }: PlannedMove): boolean => vgIds.has(vgId);
    const evening = this.#forecasts.get(db.name) ?? {
      splits: [],
      moves: this.#evening.filter(isOwn),
    };
    return {
      splits: evening.splits,
      moves: [...moves.filter(isOwn), ...evening.moves],
      blocked: blocked.filter(isOwn),
      blockedSplit: this.#blockedSplits.get(db.name),
      pause: input.pause ?? 'its turn has not come yet',
    };
  }

  /** Says whether a database is even, is becoming so, or why it stays uneven. */
  statusOf(db: DbState): string {
    const { splits, moves, blocked, blockedSplit, pause } = this.prospectOf(db);
    // A job that splits first waits for the running moves.
    if (db.vgroups.some(({ move }) => move !== undefined)) return 'moving: see show cluster moves';
    if (this.#planner.splits.isRunning(db)) return 'splitting: see show jobs';
    if (splits.length + moves.length > 0) return `waiting: ${pause}`;
    const [stuck] = blocked;
    if (stuck !== undefined) return `blocked: ${stuck.reason}, but ${stuck.obstacle}`;
    if (blockedSplit !== undefined) {
      const { vgId, reason, obstacle } = blockedSplit;
      return `blocked: vgroup ${vgId} should be split, because ${reason}, but ${obstacle}`;
    }
    const { layout } = this.#draft;
    const fork = layout.fork(layout.database(db.name));
    if (fork.evenness.worstSkew(db.name) <= TOLERATED_SKEW) return 'even';
    // It needs moves, but they lie beyond those that one plan simulates.
    if (isImprovable(layout, layout.database(db.name))) return `waiting: ${pause}`;
    const byRollup = db.vgroups.map(({ vgId }) => rollupAgainstSplit(db, vgId)).find(Boolean);
    return `uneven: ${this.#whyNotOrdered(db) ?? byRollup ?? whyNothingHelps(fork, db.name)}`;
  }

  /** Returns whether a database will be split by itself, and keeps that forecast and what blocks more. */
  #forecastSplits(db: DbState): boolean {
    const { layout } = this.#draft;
    const scheduler = this.#planner.splits;
    const rule = scheduler.automaticRule(layout, db);
    const result =
      rule === NO_SPLITS ? undefined : forecast(layout, layout.database(db.name), rule);
    // Held-back splits are reported here only for an even database. For an uneven one, `statusOf`
    // gives the reason.
    const isEven = layout.evenness.worstSkew(db.name) <= TOLERATED_SKEW;
    const blocked = result?.blocked ?? (isEven ? scheduler.heldBack(layout, db) : undefined);
    this.#blockedSplits.set(db.name, blocked);
    if (result === undefined || result.splits.length === 0) return false;
    this.#forecasts.set(db.name, result);
    return true;
  }

  /** If `balance database` would help, says why the planner does not do the same. */
  #whyNotOrdered(db: DbState): string | undefined {
    const { layout } = this.#draft;
    const scheduler = this.#planner.splits;
    const input = layout.database(db.name);
    const rule = scheduler.orderedRule(layout, db);
    const most = Math.min(rule.most, PROBED_PARTS * db.vgroups.length);
    const { splits, moves } = forecast(layout, input, { ...rule, most });
    if (splits.length + moves.length === 0) return undefined;
    const remedy = 'balance database would spread it further';
    if (!input.isBalancing) return `balance is 0; ${remedy}`;
    if (!input.isSpread) return `it is placed by scores, because ${SMALL_TEXT}; ${remedy}`;
    const why = scheduler.obstacleTo(db) ?? scheduler.boundOn(layout, db);
    return `it is not split by itself, because ${why}; ${remedy}`;
  }
}

function eveningMoves(layout: Layout, splitting: readonly BalanceDatabase[]): PlannedMove[] {
  const { evenness } = layout;
  return movesToCommonRest(layout, splitting).map((move) => {
    const { piece, source, target } = move;
    const reason = reasonFor(evenness, move);
    return { vgId: piece.vgroup.vgId, source, target, bytes: piece.copyBytes, reason };
  });
}

function whyNothingHelps(fork: Layout, name: string): string {
  const { evenness, space } = fork;
  const pieces = fork.piecesOf({ name }).filter(({ vgroup }) => vgroup.tables > 0);
  const ids = evenness.members.map(({ id }) => id);
  const over = ids.filter((id) => evenness.skewOf(name, id) > TOLERATED_SKEW);
  const under = ids.filter((id) => !over.includes(id));
  const surplus = pieces.filter(({ replicas }) => replicas.some((id) => over.includes(id)));
  for (const id of [...over, ...under]) {
    const why = ineligibilityOf(fork.dnode(id)!);
    if (why !== undefined) return `dnode ${id} ${why}`;
    if (fork.awaitsDisk(id)) return `dnode ${id} has a lost vgroup`;
  }
  const leaderless = surplus.find(({ vgroup }) => vgroup.leader === undefined);
  if (leaderless !== undefined) return `vgroup ${leaderless.vgroup.vgId} has no master`;
  const bytes = Math.min(...surplus.map(({ copyBytes }) => copyBytes));
  const crowded = under.find((id) => !space.fits(id, bytes, 'balance'));
  if (crowded !== undefined) return `dnode ${crowded} has no ${roomText(bytes, 'balance')}`;
  if (surplus.every(({ vgroup }) => vgroup.tables === 1))
    return `each vgroup on dnode ${over[0]} has one table, and no move would help`;
  return 'no split or move would help enough, given its tables and the other databases';
}
