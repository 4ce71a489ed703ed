import type { Store, StoredPart } from '@tdnode/tsdb';
import type { Meta } from '../meta/meta.ts';

/** Tables that are looked up between two yields. */
const STEP_TABLES = 256;

/** The cut-offs, as stored times. */
export interface SurveyScope {
  readonly database: number;
  /** By uid, for the supertables whose `keep` is shorter than the database's. */
  readonly shorter: ReadonlyMap<number, number>;
}

/** The schemas that have rows in one part of the store. */
export interface SurveyedPart extends Pick<StoredPart, 'partition' | 'to' | 'version'> {
  /** If false, only the supertables with a shorter `keep` were looked for. */
  readonly isComplete: boolean;
  /** The oldest time by schema uid. */
  readonly oldest: Map<number, number>;
}

interface Surveyed {
  readonly meta: Meta;
  readonly store: Store;
}

/**
 * Finds the schemas of the rows before the cut-offs. It remembers the result for each file, so it
 * must be replaced when a `keep` changes.
 */
export class RowSurvey {
  readonly #known = new WeakMap<object, SurveyedPart>();

  /** Yields where other work may run. The result describes the store as it is on return. */
  *run({ meta, store }: Surveyed, scope: SurveyScope): Generator<undefined, SurveyedPart[]> {
    let before = scope.database;
    for (const cutoff of scope.shorter.values()) before = Math.max(before, cutoff);
    for (const part of store.partsBefore(before))
      if (part.identity !== undefined) yield* this.#survey(meta, part, scope);
    // Only the memtables and the files that were written meanwhile are left.
    return store.partsBefore(before).map((part) => finish(this.#survey(meta, part, scope)));
  }

  *#survey(meta: Meta, part: StoredPart, scope: SurveyScope): Generator<undefined, SurveyedPart> {
    const { identity, partition, to, version } = part;
    const isComplete = part.from < scope.database;
    const known = identity && this.#known.get(identity);
    if (known?.isComplete === isComplete) return known;
    const oldest = yield* oldestBySchema(meta, part, isComplete ? undefined : scope.shorter);
    const surveyed = { partition, to, version, isComplete, oldest };
    if (identity !== undefined) this.#known.set(identity, surveyed);
    yield;
    return surveyed;
  }
}

/** The oldest time of each schema in a part, or only of those in `wanted`. */
function* oldestBySchema(
  meta: Meta,
  part: StoredPart,
  wanted: SurveyScope['shorter'] | undefined,
): Generator<undefined, Map<number, number>> {
  const oldest = new Map<number, number>();
  const prefetch = part.prefetch?.();
  try {
    for (let tid = part.tidFirst; tid <= part.tidLast && tid < meta.tables.end; tid++) {
      if (tid % STEP_TABLES === 0) yield;
      const uid = meta.schemaOf(tid)?.uid;
      if (uid === undefined || wanted?.has(uid) === false) continue;
      const found = oldest.get(uid) ?? Infinity;
      // No other table can have an older row.
      if (found <= part.from) continue;
      if (prefetch !== undefined) yield* prefetch.load(tid);
      const time = part.oldestOf(tid);
      if (time < found) oldest.set(uid, time);
    }
  } finally {
    prefetch?.close();
  }
  return oldest;
}

function finish<T>(steps: Generator<undefined, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
