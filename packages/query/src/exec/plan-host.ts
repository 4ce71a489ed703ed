/** The seam between a plan that runs and the thread it runs in. */
import type { ScratchFile, SharedPool } from '@tdnode/common';
import type { PlanTarget } from '../physical/nodes.ts';
import type { QueryMemory } from './query-memory.ts';

/** What runs inside a plan knows of it. */
export interface RunningHost extends PlanHost {
  readonly memory: QueryMemory;
}

/** What running a plan needs of its surroundings. */
export interface PlanHost {
  /** Starts a fragment in its vnode. */
  readonly open: (target: PlanTarget) => AsyncIterable<Uint8Array>;
  /** Lets others work: called about every millisecond of work done here. */
  readonly pause: () => Promise<void>;
  /**
   * Whether others have waited for long enough: asked after some dozen rows, so that code which V8 has not compiled yet, and is
   * twenty times as slow, holds up nobody. Left out: thousands of rows count as such a time.
   */
  readonly isDue?: () => boolean;
  /** The memory that all queries share; left out: the plan's own budget alone counts. */
  readonly pool?: SharedPool;
  /** Disk for what a sort has no memory for; left out: there is none. */
  readonly newFile?: () => ScratchFile;
  /** Told before so many rows are made or sorted at once; whoever has them made elsewhere throws. */
  readonly expect?: (rows: number) => void;
}
