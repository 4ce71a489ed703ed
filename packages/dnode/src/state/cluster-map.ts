import { ErrorCode, TaosError } from '@tdnode/common';
import type { DnodeAddress } from '@tdnode/contracts';
import type { IdentityFiles } from './identity.ts';

type MapFiles = Pick<IdentityFiles, 'readDnodes' | 'readMnodes' | 'writeDnodes' | 'writeMnodes'>;

/** The files of another thread's copy of the map, which starts empty and saves nothing. */
export const UNSAVED: MapFiles = {
  readDnodes: () => [],
  readMnodes: () => [],
  writeDnodes: () => {},
  writeMnodes: () => {},
};

/**
 * The cluster's dnodes and mnodes, according to the last status response. Both lists are stored
 * (`dnodeEps.json`, `mnodeEpSet.json`), so that a restarted dnode finds the cluster without
 * firstEp.
 */
export class ClusterMap {
  readonly #files: MapFiles;
  #dnodes: ReadonlyMap<number, string>;
  #mnodes: readonly DnodeAddress[];
  #idsByEndPoint = new Map<string, number>();
  readonly #listeners: (() => void)[] = [];

  constructor(files: MapFiles) {
    this.#files = files;
    this.#dnodes = byId(files.readDnodes());
    this.#mnodes = files.readMnodes();
    this.#index();
  }

  /** All dnodes, including this one. */
  get dnodes(): readonly DnodeAddress[] {
    return Array.from(this.#dnodes, ([dnodeId, endPoint]) => ({ dnodeId, endPoint }));
  }

  /** The dnodes that run an mnode, the most likely leader first. */
  get mnodes(): readonly DnodeAddress[] {
    return this.#mnodes;
  }

  /** Whether this is the cluster's only dnode, so that no vnode can be elsewhere. */
  get isAlone(): boolean {
    return this.#dnodes.size < 2;
  }

  /** Returns a dnode's `fqdn:port`; throws TaosError for an unknown id. */
  endPointOf(dnodeId: number): string {
    const endPoint = this.#dnodes.get(dnodeId);
    if (endPoint !== undefined) return endPoint;
    throw new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, {
      detail: `dnode ${dnodeId} is not in this dnode's list of the cluster`,
    });
  }

  /** Returns the id of the dnode at an endpoint, ignoring case. */
  idOf(endPoint: string): number | undefined {
    return this.#idsByEndPoint.get(endPoint.toLowerCase());
  }

  /**
   * Applies the lists of a status response. Writes the files and notifies listeners only if
   * something changed.
   */
  update(dnodes: readonly DnodeAddress[], mnodes: readonly DnodeAddress[]): void {
    const before = this.dnodes;
    const areSame = isSame(before, dnodes) && isSame(this.#mnodes, mnodes);
    if (areSame) return;
    this.#dnodes = byId(dnodes);
    this.#mnodes = mnodes;
    this.#index();
    this.#files.writeDnodes(dnodes);
    this.#files.writeMnodes(mnodes);
    for (const listener of this.#listeners) listener();
  }

  /** Changes the endpoint of a known dnode, until the next `update`. */
  rename(dnodeId: number, endPoint: string): void {
    const renamed = (one: DnodeAddress): DnodeAddress =>
      one.dnodeId === dnodeId ? { dnodeId, endPoint } : one;
    this.update(this.dnodes.map(renamed), this.#mnodes.map(renamed));
  }

  /** Registers a listener that is called after each change. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  #index(): void {
    this.#idsByEndPoint = new Map(
      this.dnodes.map(({ dnodeId, endPoint }) => [endPoint.toLowerCase(), dnodeId]),
    );
  }
}

function byId(addresses: readonly DnodeAddress[]): ReadonlyMap<number, string> {
  return new Map(addresses.map(({ dnodeId, endPoint }) => [dnodeId, endPoint]));
}

function isSame(a: readonly DnodeAddress[], b: readonly DnodeAddress[]): boolean {
  if (a.length !== b.length) return false;
  return a.every(({ dnodeId, endPoint }, i) => {
    const other = b[i]!;
    return other.dnodeId === dnodeId && other.endPoint === endPoint;
  });
}
