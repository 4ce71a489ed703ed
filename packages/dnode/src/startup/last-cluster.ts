import { realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import {
  errorMessageOf,
  replaceFile,
  type Config,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { endPointOf } from '../state/own-end-point.ts';

/** What a dnode remembers of its cluster outside dataDir. */
export interface LastCluster {
  readonly clusterId: string;
  readonly endPoint: string;
  readonly firstEp: string;
  readonly dataDir: string;
  /** Where the file system of `dataDir` was mounted. */
  readonly mountPoint: string;
  /** The endpoints of the other dnodes. */
  readonly peers: readonly string[];
}

const TEXT_FIELDS = ['clusterId', 'endPoint', 'firstEp', 'dataDir', 'mountPoint'] as const;

/**
 * `logDir/lastCluster.json`, by which a dnode with an empty dataDir tells a lost disk from a first
 * start. It is only evidence: a dnode with its data serves without it, so failures are logged.
 */
export class LastClusterFile {
  readonly path: string;
  readonly #config: Config;
  readonly #fs: FileSystem;
  readonly #logger: Logger;
  readonly #mountPoint: string;
  #saved = '';

  /** `mountPoint` is that of dataDir now. */
  constructor(config: Config, fs: FileSystem, logger: Logger, mountPoint: string) {
    this.path = `${config.logDir}/lastCluster.json`;
    this.#config = config;
    this.#fs = fs;
    this.#logger = logger;
    this.#mountPoint = mountPoint;
  }

  /** Returns undefined if there is no record, or it is that of another dnode with this logDir. */
  read(): LastCluster | undefined {
    if (!this.#fs.exists(this.path)) return undefined;
    try {
      const last: unknown = JSON.parse(new TextDecoder().decode(this.#fs.readFile(this.path)));
      if (!isLastCluster(last)) throw new Error('a field is missing or has the wrong type');
      const isOwn =
        last.endPoint === endPointOf(this.#config) || last.dataDir === this.#config.dataDir;
      return isOwn ? last : undefined;
    } catch (error) {
      this.#logger.warn('DND', `${this.path} is ignored: ${errorMessageOf(error)}`);
      return undefined;
    }
  }

  /** Whether dataDir now lies on the file system beneath the one that held it. */
  isUnmounted({ dataDir, mountPoint }: LastCluster): boolean {
    if (dataDir !== this.#config.dataDir || mountPoint === this.#mountPoint) return false;
    return mountPoint.startsWith(path.join(this.#mountPoint, '/'));
  }

  save(clusterId: string, peers: readonly string[]): void {
    const { firstEp, dataDir } = this.#config;
    const endPoint = endPointOf(this.#config);
    const mountPoint = this.#mountPoint;
    const last: LastCluster = { clusterId, endPoint, firstEp, dataDir, mountPoint, peers };
    const text = `${JSON.stringify(last, undefined, 2)}\n`;
    if (text === this.#saved) return;
    this.#change(() => {
      replaceFile(this.#fs, this.path, new TextEncoder().encode(text));
      this.#saved = text;
    });
  }

  /** Called when the dnode has left its cluster for good. */
  remove(): void {
    this.#saved = '';
    if (this.#fs.exists(this.path)) this.#change(() => this.#fs.unlink(this.path));
  }

  #change(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#logger.warn('DND', `${this.path} was not updated: ${errorMessageOf(error)}`);
    }
  }
}

/** Returns the topmost folder on the same device as an existing folder. */
export function mountPointOf(folder: string): string {
  const real = realpathSync(folder);
  const parent = path.dirname(real);
  const isTop = parent === real || statSync(parent).dev !== statSync(real).dev;
  return isTop ? real : mountPointOf(parent);
}

function isLastCluster(value: unknown): value is LastCluster {
  const fields = Object(value) as Partial<Record<string, unknown>>;
  const { peers } = fields;
  if (!Array.isArray(peers) || peers.some((peer) => typeof peer !== 'string')) return false;
  return TEXT_FIELDS.every((name) => typeof fields[name] === 'string');
}
