import { replaceFile, type FileSystem } from '@tdnode/common';

/** The dnode that is connecting, and its cluster. */
export interface CallerIdentity {
  readonly endPoint: string;
  readonly clusterId: string;
}

/**
 * Binds an arbitrator to one cluster. Dnode and vgroup ids start at 1 in every cluster, so the
 * votes of two clusters would share files. The first authenticated dnode determines the cluster,
 * whose id is stored in the file `cluster` in the data folder.
 */
export class ClusterBinding {
  readonly #fs: FileSystem;
  readonly #folder: string;
  #id: string | undefined;

  constructor(fs: FileSystem, folder: string) {
    this.#fs = fs;
    this.#folder = folder;
    const file = `${folder}/cluster`;
    if (fs.exists(file)) this.#id = new TextDecoder().decode(fs.readFile(file)).trim();
  }

  /** Undefined until the first dnode has connected. */
  get id(): string | undefined {
    return this.#id;
  }

  /**
   * Returns why an authenticated dnode is refused, or undefined to accept it. The first call binds
   * the arbitrator to that dnode's cluster.
   */
  refusal(caller: CallerIdentity): string | undefined {
    const { clusterId } = caller;
    if (this.#id === undefined) {
      const bytes = new TextEncoder().encode(`${clusterId}\n`);
      replaceFile(this.#fs, `${this.#folder}/cluster`, bytes);
      this.#id = clusterId;
    }
    return this.mismatch(caller);
  }

  /** Like `refusal`, but never binds a cluster, so it is safe for unauthenticated callers. */
  mismatch({ endPoint, clusterId }: CallerIdentity): string | undefined {
    if (this.#id === undefined || clusterId === this.#id) return undefined;
    return `${endPoint} belongs to cluster ${clusterId}, and this arbitrator to cluster ${this.#id}: run one tarbitrator per cluster, each with its own port and folder (-p, -D); if cluster ${this.#id} no longer exists, empty ${this.#folder}`;
  }
}
