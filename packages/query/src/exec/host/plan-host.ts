/** The interface between a running plan and its thread. */
import type { Account, Batch, Clock, ScratchFile } from '@tdnode/common';
import type { TreeMeasures } from '../../physical/measures.ts';
import type { PhysicalNode, PlanTarget } from '../../physical/nodes.ts';
import type { Profiler } from './profiler.ts';
import type { QueryMemory } from './query-memory.ts';

/** For `PlanHost.expect`, this much counted work is like one row. */
export const UNITS_PER_ROW = 64;

/** The host as operators see it, with the query's memory. */
export interface RunningHost extends PlanHost {
  readonly memory: QueryMemory;
  /** For a part: the rows of its source. */
  readonly source?: (host: RunningHost) => AsyncIterable<Batch>;
  /** Set if the operators are measured. */
  readonly profiler?: Profiler | undefined;
}

/** Asks for the measures of a plan's operators. */
export interface PlanObserver {
  readonly clock: Pick<Clock, 'monotonic'>;
  /** Called when a run of the operators from `root` down has ended, also by an error. */
  readonly report: (root: PhysicalNode, measures: TreeMeasures) => void;
}

/** The services that `runPlan` needs. */
export interface PlanHost {
  /** Starts a fragment in its vnode. */
  readonly open: (target: PlanTarget) => AsyncIterable<Uint8Array>;
  /** Yields to other work. Called after about every millisecond of work; see `yieldToEventLoop`. */
  readonly pause: (iterationsAfter?: number) => Promise<void>;
  /**
   * Whether it is time to pause. Checked every few dozen rows, so that code which V8 has not
   * optimized yet, and is twenty times slower, does not block the thread.
   */
  readonly isDue: () => boolean;
  /** Pays for the plan's memory. If omitted, only the plan's own budget applies. */
  readonly account?: Account;
  /** Creates a file to which a sort can spill. If omitted, nothing spills. */
  readonly newFile?: () => ScratchFile;
  /**
   * Called before this many rows are produced or sorted in one step. The host may throw, to run the
   * plan on another thread.
   */
  readonly expect?: (rows: number) => void;
  /** For `explain analyze`. Without it, nothing is measured. */
  readonly observer?: PlanObserver | undefined;
}
