import { BoundedCache, systemRandom } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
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
import type { Watch } from './watched-vnodes.ts';

/** After this many questions about single filters, one about all tables may be cheaper. */
const FIRST_ATTEMPT = 16;
/** Asking for one select costs about as much as listing the tags of this many tables. */
const TABLES_PER_QUESTION = 64;
const MAX_SUBJECTS = 256;
const MAX_FILTERS = 256;
const MAX_FILTER_LENGTH = 512;

/**
 * What is known about the selects that read the same vgroups of a table by the same tags. Each
 * answer is "one table per group", and is kept as the watch under which it holds.
 */
interface Subject {
  questions: number;
  /** The count of questions at which the tags of all tables are next compared. */
  nextAttempt: number;
  /** Set if no two tables have the same values of the tags. It serves every filter. */
  allApart: Watch | undefined;
  /** By `filterKeyOf`, the filters whose tables all differ in the tags. */
  readonly filters: BoundedCache<string, Watch>;
}

/** Returns what runs the plans of a question, and starts this watch with them. */
export type RunWatching = (watch: Watch | undefined) => RunForPlanner;

/**
 * Finds out from tags alone whether each group of a select has at most one table. If it has more, a
 * function of consecutive rows would mix their series.
 *
 * Asking the vnodes adds a sixth to a short select, so the answer "one table" is reused while their
 * tables stay the same. A refusal is always based on the present rows. Each `plan` is that of a
 * check, with its vgroups chosen.
 */
export class SingleSeries {
  readonly #featureLevel: () => number;
  readonly #subjects = new BoundedCache<string, Subject>(MAX_SUBJECTS);

  constructor(featureLevel: () => number) {
    this.#featureLevel = featureLevel;
  }

  /** The watch of an earlier proof. A select that relies on it must name it to the vnodes. */
  watchOf(plan: QueryPlan): Watch | undefined {
    const question = groupTagsOf(plan);
    if (question === undefined || question.targets.length === 0) return undefined;
    const subject = this.#subjects.get(subjectKeyOf(question));
    return subject?.allApart ?? subject?.filters.get(filterKeyOf(question));
  }

  /** Takes note that the watch of a plan has ended, and with it those of similar plans. */
  forget(plan: QueryPlan): void {
    this.#subjects.delete(subjectKeyOf(groupTagsOf(plan)!));
  }

  /** Whether the present tags prove that each group has at most one table. If not, the check must read rows. */
  async prove(plan: QueryPlan, run: RunWatching): Promise<boolean> {
    const question = groupTagsOf(plan);
    if (question === undefined) return false;
    if (question.targets.length === 0) return true;
    if (this.#featureLevel() < Level.tableWatches)
      return resultOf(tellsTablesApart(question, plan), run(undefined));
    const subject = this.#subjectOf(question);
    const isAttempt = ++subject.questions === subject.nextAttempt;
    if (isAttempt && (await askAboutAll(question, plan, subject, run))) return true;
    return askAboutFilter(question, plan, subject, run);
  }

  #subjectOf(question: TagQuestion): Subject {
    const key = subjectKeyOf(question);
    const known = this.#subjects.get(key);
    if (known !== undefined) return known;
    const filters = new BoundedCache<string, Watch>(MAX_FILTERS);
    const subject = { questions: 0, nextAttempt: FIRST_ATTEMPT, allApart: undefined, filters };
    this.#subjects.set(key, subject);
    return subject;
  }
}

/** Compares all tables, unless that would cost more than the subject's questions so far. */
async function askAboutAll(
  question: TagQuestion,
  plan: QueryPlan,
  subject: Subject,
  run: RunWatching,
): Promise<boolean> {
  subject.nextAttempt *= 2;
  // A user with a grant on some tables must not read the tags of others.
  if (question.table.permitted !== undefined) return false;
  const all = overAllTables(question, identifyingTagsOf(question));
  const maxTables = subject.questions * TABLES_PER_QUESTION;
  const watch = newWatch(question);
  const areApart = await resultOf(tellsTablesApart(all, plan, maxTables), run(watch));
  if (areApart) subject.allApart = watch;
  return areApart;
}

async function askAboutFilter(
  question: TagQuestion,
  plan: QueryPlan,
  { filters }: Subject,
  run: RunWatching,
): Promise<boolean> {
  const key = filterKeyOf(question);
  const watch = newWatch(question);
  const areApart = await resultOf(tellsTablesApart(question, plan), run(watch));
  if (areApart && key.length <= MAX_FILTER_LENGTH) filters.set(key, watch);
  return areApart;
}

function newWatch({ targets }: TagQuestion): Watch {
  return { id: systemRandom.next(), vgIds: new Set(targets.map(({ vgId }) => vgId)) };
}

function subjectKeyOf(question: TagQuestion): string {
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
