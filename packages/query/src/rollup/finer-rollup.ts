import type { RollupMeta } from '@tdnode/contracts';
import type { FinerTimes } from '../types/finer-times.ts';

/** A rollup with all its stored times in the finer precision of a statement. */
export function inFinerTimes(rollup: RollupMeta, times: FinerTimes): RollupMeta {
  const { sourceFrom, statesFrom, progress, base } = rollup;
  const states = rollup.states.map((state) =>
    state.from === undefined ? state : { ...state, from: times.bound(state.from) },
  );
  const finerBase = base && {
    uid: base.uid,
    computedFrom: times.bound(base.computedFrom),
    ...(base.sourceFrom !== undefined && { sourceFrom: times.bound(base.sourceFrom) }),
  };
  return {
    ...rollup,
    states,
    ...(sourceFrom !== undefined && { sourceFrom: times.bound(sourceFrom) }),
    ...(statesFrom !== undefined && { statesFrom: times.bound(statesFrom) }),
    ...(progress && {
      progress: { ...progress, completeBefore: times.bound(progress.completeBefore) },
    }),
    ...(finerBase && { base: finerBase }),
  };
}
