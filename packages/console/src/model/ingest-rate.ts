/** Computes the ingest rate from the row counts that leaders report. Pure. */
import type { ClusterState } from './cluster-state.ts';

/** Rows per second at time `at` (ms). */
export interface Rate {
  readonly at: number;
  readonly perSecond: number;
}

/** The state carried from one cluster update to the next. */
export interface RateHistory {
  /**
   * The highest count seen per vgroup. Counts can fall, because rows are briefly counted both in
   * memory and in files.
   */
  readonly seen: ReadonlyMap<number, number>;
  readonly total: number;
  readonly samples: readonly { readonly at: number; readonly total: number }[];
  readonly rates: readonly Rate[];
}

export const noRates: RateHistory = { seen: new Map(), total: 0, samples: [], rates: [] };

const WINDOW_MS = 3000;
const MAX_RATES = 120;

/** Returns the history updated with a new cluster state. */
export function withState(before: RateHistory, { vnodes }: ClusterState, at: number): RateHistory {
  const seen = new Map(before.seen);
  let { total } = before;
  for (const { vgId, role, rows } of Object.values(vnodes)) {
    if (role !== 'master') continue;
    const earlier = seen.get(vgId);
    if (earlier !== undefined && rows > earlier) total += rows - earlier;
    seen.set(vgId, Math.max(rows, earlier ?? 0));
  }
  const samples = [...before.samples, { at, total }].filter((one) => at - one.at <= WINDOW_MS);
  const [oldest] = samples;
  const ms = at - oldest!.at;
  const perSecond = ms === 0 ? 0 : ((total - oldest!.total) * 1000) / ms;
  return { seen, total, samples, rates: [...before.rates, { at, perSecond }].slice(-MAX_RATES) };
}
