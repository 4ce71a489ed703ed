/** What an observer is. */
import type { World } from '../world.ts';

/** Fails an `expect` if the cluster differs from the reference. */
export type Check = () => Promise<void>;

export interface Observer {
  /** Whether it follows in the background. Any other must be right at once. */
  readonly lags: boolean;
  /** Creates what it reads. `name` is its own. */
  readonly open: (world: World, name: string) => Check | Promise<Check>;
}
