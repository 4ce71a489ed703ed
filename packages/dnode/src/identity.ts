/**
 * Who this dnode is, as `dataDir/dnode/` keeps it (format: docs/format/dnode.md): its id and cluster in
 * `dnodeCfg.json`, all dnodes it has heard of in `dnodeEps.json`, where the mnodes are in `mnodeEpSet.json`.
 *
 * Each file is replaced whole: written beside, synced, renamed, folder synced.
 */
import { ErrorCode, TaosError, replaceFile, type FileSystem } from '@tdnode/common';

/** What `dnodeCfg.json` holds. */
export interface DnodeIdentity {
  readonly dnodeId: number;
  readonly clusterId: string;
}

/** A dnode's id and end point `fqdn:port`. */
export interface DnodeEndPoint {
  readonly dnodeId: number;
  readonly endPoint: string;
}

export class IdentityFiles {
  readonly #fs: FileSystem;
  readonly #dir: string;

  constructor(fs: FileSystem, dataDir: string) {
    this.#fs = fs;
    this.#dir = `${dataDir}/dnode`;
    fs.makeFolder(this.#dir);
  }

  /** undefined: this dnode has joined no cluster yet. */
  readIdentity(): DnodeIdentity | undefined {
    const value = this.#read('dnodeCfg.json');
    if (value === undefined) return undefined;
    const { dnodeId, clusterId } = value;
    if (typeof dnodeId !== 'number' || typeof clusterId !== 'string') {
      throw this.#malformed('dnodeCfg.json', 'expected dnodeId and clusterId');
    }
    return { dnodeId, clusterId };
  }

  writeIdentity(identity: DnodeIdentity): void {
    this.#write('dnodeCfg.json', identity);
  }

  /** All dnodes heard of; none before the first join. */
  readDnodes(): readonly DnodeEndPoint[] {
    return this.#readEndPoints('dnodeEps.json', 'dnodeInfos');
  }

  /** Where the mnodes were last; none before the first join. */
  readMnodes(): readonly DnodeEndPoint[] {
    return this.#readEndPoints('mnodeEpSet.json', 'nodeInfos');
  }

  writeDnodes(dnodes: readonly DnodeEndPoint[]): void {
    this.#write('dnodeEps.json', { dnodeNum: dnodes.length, dnodeInfos: dnodes });
  }

  writeMnodes(mnodes: readonly DnodeEndPoint[]): void {
    this.#write('mnodeEpSet.json', { nodeNum: mnodes.length, nodeInfos: mnodes });
  }

  /** `host:port` of the arbitrator that last proved that it knows the secret; undefined: none did. */
  readArbitrator(): string | undefined {
    const address = this.#read('arbitrator.json')?.['address'];
    return typeof address === 'string' ? address : undefined;
  }

  writeArbitrator(address: string): void {
    this.#write('arbitrator.json', { address });
  }

  /** When the connection to a dnode broke last, ms since 1970; undefined: it never did. */
  readLostAt(dnodeId: number): number | undefined {
    const at = this.#read('lostAt.json')?.[String(dnodeId)];
    return typeof at === 'number' ? at : undefined;
  }

  writeLostAt(dnodeId: number, at: number): void {
    this.#write('lostAt.json', { ...this.#read('lostAt.json'), [dnodeId]: at });
  }

  /** The cluster's feature level as last heard; 0: none was heard. */
  readFeatureLevel(): number {
    const value = this.#read('featureLevel.json');
    if (value === undefined) return 0;
    const { level } = value;
    if (typeof level === 'number' && Number.isInteger(level) && level >= 0) return level;
    throw this.#malformed('featureLevel.json', 'expected an integer level');
  }

  writeFeatureLevel(level: number): void {
    this.#write('featureLevel.json', { level });
  }

  #readEndPoints(name: string, list: string): readonly DnodeEndPoint[] {
    const value = this.#read(name);
    if (value === undefined) return [];
    const items: unknown = value[list];
    if (Array.isArray(items) && items.every(isEndPoint)) return items;
    throw this.#malformed(name, `expected a list ${list} of dnodeId and endPoint`);
  }

  #read(name: string): Record<string, unknown> | undefined {
    const file = `${this.#dir}/${name}`;
    if (!this.#fs.exists(file)) return undefined;
    try {
      const value: unknown = JSON.parse(new TextDecoder().decode(this.#fs.readFile(file)));
      if (typeof value === 'object' && value !== null) return value as Record<string, unknown>;
    } catch (cause) {
      throw this.#malformed(name, 'it is not JSON', cause);
    }
    throw this.#malformed(name, 'expected an object');
  }

  #malformed(name: string, what: string, cause?: unknown): TaosError {
    return new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, {
      detail: `${this.#dir}/${name} cannot be read: ${what}`,
      cause,
    });
  }

  #write(name: string, value: object): void {
    const file = `${this.#dir}/${name}`;
    const bytes = new TextEncoder().encode(`${JSON.stringify(value, undefined, 2)}\n`);
    replaceFile(this.#fs, file, bytes);
  }
}

function isEndPoint(value: unknown): value is DnodeEndPoint {
  if (typeof value !== 'object' || value === null) return false;
  const { dnodeId, endPoint } = value as Partial<Record<string, unknown>>;
  return typeof dnodeId === 'number' && typeof endPoint === 'string';
}
