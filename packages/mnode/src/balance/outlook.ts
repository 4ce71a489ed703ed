import type { DbState } from '../sdb/db-state.ts';
import { Draft } from './draft.ts';
import { ineligibilityOf } from './eligibility.ts';
import { TOLERATED_SKEW } from './evenness.ts';
import { forecast, type Forecast } from './forecast.ts';
import type { BlockedMove, PlannedMove } from './input.ts';
import type { Layout } from './layout.ts';
import { planRelief, planScores } from './plan.ts';
import type { Planner } from './planner.ts';
import { planRequired } from './required-moves.ts';
import { roomText } from './space.ts';
import { SMALL_TEXT } from './split-rule.ts';

/** Enough parts per vgroup to tell whether splits would help, without searching for the best number. */
const PROBED_PARTS = 4;

/** What has yet to begin in one database. */
export interface Prospect extends Pick<Forecast, 'splits' | 'moves'> {
  readonly blocked: readonly BlockedMove[];
  /** What the moves for balance wait for. */
  readonly pause: string;
}

/** What the planner will do by itself if the load stays as it is, and why it will do no more. */
export class Outlook {
  readonly #planner: Planner;
  readonly #draft: Draft;

  constructor(planner: Planner) {
    this.#planner = planner;
    this.#draft = new Draft(planner.layout(), { isLimited: false });
    planRequired(this.#draft);
    planRelief(this.#draft);
    planScores(this.#draft);
  }

  prospectOf(db: DbState): Prospect {
    const { layout, moves, blocked } = this.#draft;
    const input = layout.database(db.name);
    const vgIds = new Set(db.vgroups.map(({ vgId }) => vgId));
    const isOwn = ({ vgId }: PlannedMove): boolean => vgIds.has(vgId);
    // What follows running splits is planned only when they have ended.
    const evening =
      input.isSpread && input.isBalancing && !this.#planner.splits.isRunning(db)
        ? forecast(layout, input, this.#planner.splits.automaticRule(layout, db))
        : { splits: [], moves: [] };
    return {
      splits: evening.splits,
      moves: [...moves.filter(isOwn), ...evening.moves],
      blocked: blocked.filter(isOwn),
      pause: input.pause ?? 'its turn has not come yet',
    };
  }

  /** Says whether a database is even, is becoming so, or why it stays uneven. */
  statusOf(db: DbState): string {
    const { splits, moves, blocked, pause } = this.prospectOf(db);
    if (this.#planner.splits.isRunning(db)) return 'splitting: see show jobs';
    if (db.vgroups.some(({ move }) => move !== undefined)) return 'moving: see show cluster moves';
    if (splits.length + moves.length > 0) return `waiting: ${pause}`;
    const [stuck] = blocked;
    if (stuck !== undefined) return `blocked: ${stuck.reason}, but ${stuck.obstacle}`;
    const { layout } = this.#draft;
    const fork = layout.fork(layout.database(db.name));
    if (fork.evenness.worstSkew(db.name) <= TOLERATED_SKEW) return 'even';
    return `uneven: ${this.#whyNotOrdered(db) ?? whyNothingHelps(fork, db.name)}`;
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
