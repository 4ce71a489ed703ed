import {
  ErrorCode,
  TaosError,
  errorMessageOf,
  RETIRED_SETTINGS,
  UNSET,
  readSetting,
  replaceFile,
  requireSettingName,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import type { SentSettings } from '@tdnode/contracts';

/** The contents of `dnodeCfg.json`. */
export interface DnodeIdentity {
  readonly dnodeId: number;
  readonly clusterId: string;
}

/** A dnode's id and its `fqdn:port`. */
export interface DnodeEndPoint {
  readonly dnodeId: number;
  readonly endPoint: string;
}

/**
 * Reads and writes the files in `dataDir/dnode/` (docs/internals/formats/dnode.md), such as this
 * dnode's id and cluster (`dnodeCfg.json`), the known dnodes (`dnodeEps.json`) and the mnodes
 * (`mnodeEpSet.json`). Each file is replaced atomically: a temporary file is written, synced and
 * renamed, then the directory is synced.
 */
export class IdentityFiles {
  readonly #fs: FileSystem;
  readonly #dir: string;
  readonly #logger: Logger | undefined;
  /** The contents that the disk has not taken yet, by file name. */
  readonly #unsaved = new Map<string, object>();

  /**
   * A running dnode passes its `logger`, and then goes on when its disk refuses a file: the failure
   * is logged, and `saveAgain` retries. Without it, and always for the identity, the error is thrown.
   */
  constructor(fs: FileSystem, dataDir: string, logger?: Logger) {
    this.#logger = logger;
    this.#fs = fs;
    this.#dir = `${dataDir}/dnode`;
    fs.makeFolder(this.#dir);
    // A dnode without vnodes syncs `dataDir` nowhere else, so a power failure could take the whole folder.
    if (!fs.exists(`${this.#dir}/dnodeCfg.json`)) fs.syncFolder(dataDir);
  }

  /** Returns undefined if this dnode has not joined a cluster yet. */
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
    this.#replace('dnodeCfg.json', identity);
  }

  /** Returns all known dnodes; empty before the first join. */
  readDnodes(): readonly DnodeEndPoint[] {
    return this.#readEndPoints('dnodeEps.json', 'dnodeInfos');
  }

  /** Returns the last known mnodes; empty before the first join. */
  readMnodes(): readonly DnodeEndPoint[] {
    return this.#readEndPoints('mnodeEpSet.json', 'nodeInfos');
  }

  writeDnodes(dnodes: readonly DnodeEndPoint[]): void {
    this.#write('dnodeEps.json', { dnodeNum: dnodes.length, dnodeInfos: dnodes });
  }

  writeMnodes(mnodes: readonly DnodeEndPoint[]): void {
    this.#write('mnodeEpSet.json', { nodeNum: mnodes.length, nodeInfos: mnodes });
  }

  /** Returns `host:port` of the last arbitrator that proved knowledge of the secret, if any. */
  readArbitrator(): string | undefined {
    const address = this.#read('arbitrator.json')?.['address'];
    return typeof address === 'string' ? address : undefined;
  }

  writeArbitrator(address: string): void {
    this.#write('arbitrator.json', { address });
  }

  /** Returns when the connection to a dnode last broke, in epoch ms; undefined if it never did. */
  readLostAt(dnodeId: number): number | undefined {
    const at = this.#read('lostAt.json')?.[String(dnodeId)];
    return typeof at === 'number' ? at : undefined;
  }

  writeLostAt(dnodeId: number, at: number): void {
    this.#write('lostAt.json', { ...this.#read('lostAt.json'), [dnodeId]: at });
  }

  /** Returns the last known feature level of the cluster, or 0 if none is stored. */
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

  /** Returns the last known settings of the cluster. Release 0.3.0 saved those of backups. */
  readSettings(): SentSettings | undefined {
    const file = this.#fs.exists(`${this.#dir}/settings.json`)
      ? 'settings.json'
      : 'backupParameters.json';
    const saved = this.#read(file);
    if (saved === undefined) return undefined;
    const { version, ...rest } = saved;
    try {
      const used = Object.entries(rest).filter(
        ([name]) => !RETIRED_SETTINGS.some((one) => one.name === name),
      );
      const values = used.map(([name, value]) => ({
        name,
        value: value === UNSET ? UNSET : readSetting(requireSettingName(name), String(value)),
      }));
      return { version: typeof version === 'number' ? version : 0, values };
    } catch (cause) {
      throw this.#malformed(file, errorMessageOf(cause), cause);
    }
  }

  writeSettings({ version, values }: SentSettings): void {
    const byName = Object.fromEntries(values.map(({ name, value }) => [name, value]));
    this.#write('settings.json', { version, ...byName });
  }

  /** Retries the files that the disk has refused. */
  saveAgain(): void {
    for (const [name, value] of this.#unsaved) this.#write(name, value);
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
    if (this.#unsaved.has(name)) return { ...this.#unsaved.get(name) };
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
    if (this.#logger === undefined) return this.#replace(name, value);
    const isRetry = this.#unsaved.has(name);
    this.#unsaved.set(name, value);
    if (this.#fs.diskOf?.(this.#dir)?.isDown === true) return; // it could block the main thread
    try {
      this.#replace(name, value);
      this.#unsaved.delete(name);
    } catch (error) {
      const what = `${this.#dir}/${name} will be saved later: ${errorMessageOf(error)}`;
      if (!isRetry) this.#logger.warn('DND', what);
    }
  }

  #replace(name: string, value: object): void {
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
