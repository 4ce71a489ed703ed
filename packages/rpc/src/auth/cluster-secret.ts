/**
 * The secret of this program's cluster: what taos.cfg says, else what a file of its own has, which nobody but its owner may read
 * (docs/protocol/joining.md).
 *
 * Clusters from before there were such files ran on a secret that everybody knows. They replace it while they run, in stages
 * that neighbours understand: all have the new one, then all sign with it, then nobody believes the old one any more.
 */
import { randomBytes } from 'node:crypto';
import { ErrorCode, TaosError, replaceFile, type FileSystem } from '@tdnode/common';
import type { WireKeys } from './authenticator.ts';
import { deriveClusterKeys, type ClusterKeys } from './cluster-key.ts';

/** Of clusters that never set one, until they have one of their own. */
export const PUBLIC_SECRET = 'tdnode';

const SECRET_BYTES = 24;
const OWNER_ONLY = 0o600;

/** How far a secret has replaced the public one. */
export const SECRET_STAGES = ['offered', 'used', 'only'] as const;
export type SecretStage = (typeof SECRET_STAGES)[number];

/** Where a secret is looked for. */
export interface SecretPlace {
  readonly fs: FileSystem;
  readonly file: string;
  /** `clusterSecret` of taos.cfg; empty: not set. */
  readonly preset: string;
  /** Whether this program belongs to a cluster already. */
  readonly isMember: boolean;
}

interface Stored {
  readonly secret: string;
  readonly stage: SecretStage;
}

/** See the head of this file. */
export class ClusterSecret {
  readonly #place: SecretPlace;
  #stored: Stored | undefined;
  #rpc: readonly Uint8Array[] = [];
  #transport: readonly Uint8Array[] = [];
  #public: ClusterKeys | undefined;
  /** Of the stored secret: they are dear to make, and stay the same from stage to stage. */
  #own: ClusterKeys | undefined;

  /** Throws TaosError when the file is there and cannot be read. */
  constructor(place: SecretPlace) {
    this.#place = place;
    if (this.isPreset) this.#believe([deriveClusterKeys(place.preset)]);
    else this.#use(this.#read());
  }

  /** Sign and check calls on serverPort. */
  readonly rpc: WireKeys = () => this.#rpc;
  /** Sign and check replication. */
  readonly transport: WireKeys = () => this.#transport;

  /** Whether taos.cfg rules. */
  get isPreset(): boolean {
    const { preset } = this.#place;
    return preset !== '' && preset !== PUBLIC_SECRET;
  }

  /** Whether there is none: this program may be given one. */
  get isMissing(): boolean {
    return this.#rpc.length === 0;
  }

  /** Whether everybody who knows the public secret is still believed. */
  get isPublic(): boolean {
    return !this.isPreset && !this.isMissing && this.#stored?.stage !== 'only';
  }

  /** What a new member needs; undefined while there is none, or it is the public one. */
  get forMembers(): string | undefined {
    if (this.isPreset) return this.#place.preset;
    return this.isPublic ? undefined : this.#stored?.secret;
  }

  /** The one that is to replace the public one, made now where there is none. */
  replacement(): string {
    return this.#stored?.secret ?? newSecret();
  }

  /** A cluster of one dnode begins, or goes on with a secret of its own. */
  found(): void {
    if (!this.isPreset) this.take(this.replacement(), 'only');
  }

  /** From now on this is the secret; it is on disk when this returns. Throws TaosError where another one is in use. */
  take(secret: string, stage: SecretStage = 'only'): void {
    const known = this.#stored;
    if (known !== undefined && known.secret !== secret && known.stage !== 'offered')
      throw refusal('this process already has a different secret');
    const isBehind = known?.secret === secret && rankOf(stage) <= rankOf(known.stage);
    if (isBehind) return;
    const text = `${JSON.stringify({ secret, stage })}\n`;
    const { fs, file } = this.#place;
    replaceFile(fs, file, new TextEncoder().encode(text), OWNER_ONLY);
    this.#use({ secret, stage });
  }

  #use(stored: Stored | undefined): void {
    if (stored?.secret !== this.#stored?.secret) this.#own = undefined;
    this.#stored = stored;
    if (stored !== undefined) this.#own ??= deriveClusterKeys(stored.secret);
    const own = this.#own === undefined ? [] : [this.#own];
    if (stored === undefined ? !this.#place.isMember : stored.stage === 'only') {
      this.#believe(own);
      return;
    }
    this.#public ??= deriveClusterKeys(PUBLIC_SECRET);
    this.#believe(stored?.stage === 'used' ? [...own, this.#public] : [this.#public, ...own]);
  }

  /** The first one signs. */
  #believe(keys: readonly ClusterKeys[]): void {
    this.#rpc = keys.map(({ rpc }) => rpc);
    this.#transport = keys.map(({ transport }) => transport);
  }

  #read(): Stored | undefined {
    const { fs, file } = this.#place;
    if (!fs.exists(file)) return undefined;
    try {
      const value = JSON.parse(new TextDecoder().decode(fs.readFile(file))) as Partial<Stored>;
      const { secret, stage = 'only' } = value;
      if (typeof secret === 'string' && secret !== '' && SECRET_STAGES.includes(stage))
        return { secret, stage };
    } catch (cause) {
      throw refusal(`${file} cannot be read: ${String(cause)}`);
    }
    throw refusal(`${file} holds no secret`);
  }
}

function newSecret(): string {
  return randomBytes(SECRET_BYTES).toString('base64url');
}

function rankOf(stage: SecretStage): number {
  return SECRET_STAGES.indexOf(stage);
}

function refusal(detail: string): TaosError {
  return new TaosError(ErrorCode.COM_INVALID_CFG_MSG, undefined, { detail });
}
