/** What an observer is. */
import type { World } from '../world.ts';

/** How many results were compared, and how many of those would have been refused if they were wrong. */
export interface Tally {
  compared: number;
  couldFail: number;
}

/** Fails an `expect` if the cluster differs from the reference. Without a tally, it has made one exact comparison. */
export type Check = () => Promise<Tally | void>;

export interface Observer {
  /** Whether it follows in the background. Any other must be right at once. */
  readonly lags: boolean;
  /** Creates what it reads. `name` is its own. */
  readonly open: (world: World, name: string) => Check | Promise<Check>;
}
