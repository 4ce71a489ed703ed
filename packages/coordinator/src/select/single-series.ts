import { BoundedCache, type Clock } from '@tdnode/common';
import {
  groupTagsOf,
  identifyingTagsOf,
  onTables,
  overAllTables,
  tellsTablesApart,
  type QueryPlan,
  type TagQuestion,
} from '@tdnode/query';
import type { RunForPlanner } from '../merge/planning.ts';
import { resultOf } from './settle-parts.ts';

/** How long an answer is reused, and so how late a new table can be noticed. */
const PERIOD_MS = 5000;
/**
 * The first this many similar selects of a period always ask the vnodes, so that a person who tries
 * out queries gets exact answers.
 */
const EXACT_SELECTS = 16;
/** Asking for one select costs about as much as listing the tags of this many tables. */
const TABLES_PER_SELECT = 64;
const MAX_PERIODS = 256;
const MAX_FILTERS = 256;
const MAX_FILTER_LENGTH = 512;

/** What is known about the selects that read the same vgroups of a table by the same tags. */
interface Period {
  /** Monotonic, and before any of its answers was asked for. */
  readonly startMs: number;
  selects: number;
  /** The count of selects at which the tags of all tables are next compared. */
  nextAttempt: number;
  /**
   * No two tables have the same values of the tags, so every such select has one table per group.
   */
  areAllApart: boolean;
  /** By `filterKeyOf`, the filters whose tables all differ in the tags. */
  readonly filters: BoundedCache<string, true>;
}

/**
 * Finds out from tags alone whether each group of a select has at most one table. If it has more, a
 * function of consecutive rows would mix their series.
 *
 * Asking the vnodes adds a sixth to a short select, so frequent selects share answers for
 * `PERIOD_MS`. Only the answer "one table" is reused: a refusal is always based on the present
 * rows.
 */
export class SingleSeries {
  readonly #clock: Clock;
  readonly #periods = new BoundedCache<string, Period>(MAX_PERIODS);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Whether the tags prove that each group has at most one table. If not, the check must read rows.
   * `plan` is that of the check, with its vgroups chosen.
   */
  isProven(plan: QueryPlan, run: RunForPlanner): boolean | Promise<boolean> {
    const question = groupTagsOf(plan);
    if (question === undefined) return false;
    if (question.targets.length === 0) return true;
    const period = this.#periodOf(question);
    if (period.areAllApart) return true;
    if (++period.selects <= EXACT_SELECTS) return resultOf(tellsTablesApart(question, plan), run);
    if (period.selects === period.nextAttempt) return askAboutAll(question, plan, period, run);
    return askOnce(question, plan, period, run);
  }

  #periodOf(question: TagQuestion): Period {
    const key = periodKeyOf(question);
    const nowMs = this.#clock.monotonic();
    let period = this.#periods.get(key);
    if (period === undefined || nowMs - period.startMs >= PERIOD_MS) {
      period = {
        startMs: nowMs,
        selects: 0,
        nextAttempt: EXACT_SELECTS + 1,
        areAllApart: false,
        filters: new BoundedCache(MAX_FILTERS),
      };
      this.#periods.set(key, period);
    }
    return period;
  }
}

/** Compares all tables, unless that would cost more than the period's selects have spent on asking. */
async function askAboutAll(
  question: TagQuestion,
  plan: QueryPlan,
  period: Period,
  run: RunForPlanner,
): Promise<boolean> {
  period.nextAttempt *= 2;
  // A user with a grant on some tables must not read the tags of others.
  if (question.table.permitted !== undefined) return askOnce(question, plan, period, run);
  const all = overAllTables(question, identifyingTagsOf(question));
  const maxTables = period.selects * TABLES_PER_SELECT;
  if (await resultOf(tellsTablesApart(all, plan, maxTables), run)) period.areAllApart = true;
  return period.areAllApart || askOnce(question, plan, period, run);
}

/** Asks about the tables of the question's filter, unless a select with the same one has. */
async function askOnce(
  question: TagQuestion,
  plan: QueryPlan,
  { filters }: Period,
  run: RunForPlanner,
): Promise<boolean> {
  const key = filterKeyOf(question);
  if (filters.has(key)) return true;
  const areApart = await resultOf(tellsTablesApart(question, plan), run);
  if (areApart && key.length <= MAX_FILTER_LENGTH) filters.set(key, true);
  return areApart;
}

function periodKeyOf(question: TagQuestion): string {
  let key = `${question.table.uid} ${question.tags.length} tags`;
  for (const { colId } of identifyingTagsOf(question)) key += ` ${colId}`;
  key += ' vgroups';
  for (const { vgId } of question.targets) key += ` ${vgId}`;
  return key;
}

/** Equal only for filters that choose the same tables. */
function filterKeyOf({ targets }: TagQuestion): string {
  const { filter } = targets[0]!.fragment;
  if (filter === undefined) return '';
  // JSON has no bigints or infinities, and prints bytes as an object with a member for each.
  return JSON.stringify(onTables(filter), (_, value: unknown) =>
    typeof value === 'bigint' || typeof value === 'number' || value instanceof Uint8Array
      ? `${typeof value} ${String(value)}`
      : value,
  );
}
