/** The input and the result of the checks that run before a dnode opens its data. */
import type { Config, FileSystem, Logger } from '@tdnode/common';
import type { LastClusterFile } from './last-cluster.ts';
import type { Neighbours } from './neighbours.ts';

export interface StartContext {
  readonly config: Config;
  readonly secondaryDirs: readonly string[];
  /** Whether `fqdn` is known to resolve to this host. */
  readonly isFqdnLocal: boolean;
  /** `taosd --new-cluster`. */
  readonly isNewCluster: boolean;
  readonly fs: FileSystem;
  readonly logger: Logger;
  readonly neighbours: Pick<Neighbours, 'identify' | 'hasNamesake' | 'waitForCaller'>;
  readonly lastCluster: LastClusterFile;
}

export interface StartPlan {
  readonly isFounder: boolean;
  /** The dnodes to ask for admission, and with which a received secret is verified. */
  readonly seedNodes: readonly string[];
  /** Why a dnode with an empty dataDir waits, and what to do. */
  readonly waitReason?: string;
  /** Why a dnode with data is not ready. It still executes statements. */
  readonly conflict?: string;
}
