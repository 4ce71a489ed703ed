/**
 * The one cluster that an arbitrator votes for. Ids of dnodes and vgroups count from 1 in every cluster, so votes of two would
 * fall into the same files. The first dnode that proves the secret names it; `cluster` in the folder of votes keeps it.
 */
import { replaceFile, type FileSystem } from '@tdnode/common';

/** Who asks: a dnode by its end point, and its cluster. */
export interface Asking {
  readonly endPoint: string;
  readonly clusterId: string;
}

/** See the head of this file. */
export class OwnCluster {
  readonly #fs: FileSystem;
  readonly #folder: string;
  #id: string | undefined;

  constructor(fs: FileSystem, folder: string) {
    this.#fs = fs;
    this.#folder = folder;
    const file = `${folder}/cluster`;
    if (fs.exists(file)) this.#id = new TextDecoder().decode(fs.readFile(file)).trim();
  }

  /** Undefined: nobody has asked yet. */
  get id(): string | undefined {
    return this.#id;
  }

  /** Why this dnode gets no vote, in a sentence; undefined: it does, and its cluster is the one from now on. */
  refusal(asking: Asking): string | undefined {
    const { clusterId } = asking;
    if (this.#id === undefined) {
      const bytes = new TextEncoder().encode(`${clusterId}\n`);
      replaceFile(this.#fs, `${this.#folder}/cluster`, bytes);
      this.#id = clusterId;
    }
    return this.mismatch(asking);
  }

  /** As `refusal`, of one who has proved nothing: it chooses no cluster. */
  mismatch({ endPoint, clusterId }: Asking): string | undefined {
    if (this.#id === undefined || clusterId === this.#id) return undefined;
    return `${endPoint} belongs to cluster ${clusterId}, and this arbitrator to cluster ${this.#id}: run one tarbitrator per cluster, each with its own port and folder (-p, -D); if cluster ${this.#id} no longer exists, empty ${this.#folder}`;
  }
}
