/** Distributes the plan of a select, asks the vnodes what that needs, and falls back if it fails. */
import { serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import { BoundedCache, isTooLarge, timeArithmetic, type Batch } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import {
  MIN_TIME,
  distribute,
  findSpan,
  findUsefulSpan,
  type DistributedPlan,
  type PlanEnvironment,
  type PlanSteps,
  type QueryPlan,
  type TagQuestion,
  type TagSpan,
} from '@tdnode/query';
import type { RunForPlanner } from '../merge/planning.ts';

/** How long, and for how many questions, an answer spares later selects from asking. */
const HINT_MS = 60_000;
const MAX_HINTS = 1024;

/** Recent answers. They only choose the plan: `holds` checks those on which its result depends. */
export class SpanHints extends BoundedCache<
  number,
  { readonly span: TagSpan; readonly atMs: number }
> {
  constructor() {
    super(MAX_HINTS);
  }
}

/** What the distribution of one select needs. */
export interface PartsContext {
  readonly environment: PlanEnvironment;
  readonly run: RunForPlanner;
  readonly hints: SpanHints | undefined;
  /** Monotonic. */
  readonly nowMs: number;
}

/** A plan with parts. */
export interface PlanInParts {
  readonly plan: QueryPlan;
  /** Whether the tags still have the spans that the plan relies on. */
  readonly holds: () => Promise<boolean>;
}

/** The plan as it would be if all tags told tables apart. Undefined if it would have no parts even then. */
export function draftParts(
  plan: QueryPlan,
  { featureLevel = 0 }: PlanEnvironment,
): DistributedPlan | undefined {
  return featureLevel < Level.planParts ? undefined : distribute(plan, () => 'table');
}

/** Answers the questions of a draft, and revises it until it has no new ones. */
export async function settleParts(
  whole: QueryPlan,
  draft: DistributedPlan,
  context: PartsContext,
): Promise<PlanInParts | undefined> {
  const { environment, run, hints, nowMs } = context;
  const answers: { readonly question: TagQuestion; readonly span: TagSpan }[] = [];
  const answerTo = (asked: TagQuestion): (typeof answers)[number] | undefined =>
    answers.find(({ question }) => isSameQuestion(question, asked));
  let current: DistributedPlan | undefined = draft;
  for (;;) {
    const question = current.questions.find((one) => answerTo(one) === undefined);
    if (question === undefined) break;
    const key = hintKeyOf(question, environment);
    let hint = hints?.get(key);
    if (hint === undefined || nowMs - hint.atMs > HINT_MS) {
      hint = { span: await resultOf(findUsefulSpan(question, whole), run), atMs: nowMs };
      hints?.set(key, hint);
    }
    answers.push({ question, span: hint.span });
    current = distribute(whole, (one) => answerTo(one)?.span ?? 'table');
    if (current === undefined) return undefined;
  }
  const needed = new Set(current.questions.map((one) => answerTo(one)!));
  const holds = async (): Promise<boolean> => {
    for (const { question, span } of needed) {
      const now = await resultOf(findSpan(question, whole), run);
      if (now === span || now === 'table') continue;
      hints?.delete(hintKeyOf(question, environment));
      return false;
    }
    return true;
  };
  return { plan: current.plan, holds };
}

function isSameQuestion(a: TagQuestion, b: TagQuestion): boolean {
  return (
    a.targets === b.targets &&
    a.tags.length === b.tags.length &&
    a.tags.every(({ colId }, i) => colId === b.tags[i]!.colId)
  );
}

/** Equal for the refreshes of a chart, whose time range moves but keeps its length. */
function hintKeyOf(
  { table, targets, tags }: TagQuestion,
  { precision, now }: PlanEnvironment,
): number {
  const { fragment } = targets[0]!;
  const { from, to } = 'scan' in fragment ? fragment.scan : { from: now, to: now };
  const ticks = from === MIN_TIME ? 0 : timeArithmetic(precision).between(from, Math.min(to, now));
  return crc32(serialize([table.uid, tags, fragment.filter, Math.round(Math.log2(ticks))]));
}

async function resultOf(steps: PlanSteps<TagSpan>, run: RunForPlanner): Promise<TagSpan> {
  let step = steps.next();
  while (step.done !== true) step = steps.next(await Promise.all(step.value.map(run)));
  return step.value;
}

/**
 * The rows of a plan in parts. Before the first of them, the select starts over without parts if
 * its tags have changed, or if the parts, which all run at once, lacked memory or temporary space.
 */
export async function* withFallback(
  inParts: AsyncGenerator<Batch>,
  holds: PlanInParts['holds'],
  startWhole: () => Promise<AsyncIterable<Batch> | Iterable<Batch>>,
): AsyncGenerator<Batch> {
  try {
    const first = await inParts.next().catch(unlessTooLarge);
    if (first !== undefined && (await holds())) {
      if (first.done !== true) yield first.value;
      return yield* inParts;
    }
  } finally {
    await inParts.return(undefined);
  }
  yield* await startWhole();
}

function unlessTooLarge(error: unknown): undefined {
  if (!isTooLarge(error)) throw error;
}
