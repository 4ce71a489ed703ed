/**
 * What a replica does about a record of its log that the disk does not give back, and that somebody else lacks.
 *
 * Memory has what the record did, so it serves on, and hands the mastership to a slave that has the record. After that, or
 * where there is no such slave, memory goes into files and the log begins after the damage; who still lacks the record gets
 * these files. A record that is not committed may go into no files: if everybody else is there and nobody has it, the
 * replica ends and names the versions.
 */
import { CorruptionError, type Logger } from '@tdnode/common';
import type { DamagedRecordError } from '@tdnode/wal';
import { NOBODY, type ReplicaId } from '../core/types.ts';
import type { Core } from './replica-services.ts';

/** Within so many ticks a new master has heard what the others have, and a slave has taken over. */
const PATIENCE_TICKS = 30;

/** Whose damage it is. */
export interface DamageOptions {
  readonly logger: Logger;
  readonly vgId: number;
}

/** See the head of this file. */
export class Damage {
  readonly #options: DamageOptions;
  #seen: DamagedRecordError | undefined;
  #ticks = 0;
  #needsFiles = false;

  constructor(options: DamageOptions) {
    this.#options = options;
  }

  /** Whether what memory has is to go into files now, and these take the place of the damaged log. */
  get needsFiles(): boolean {
    return this.#needsFiles;
  }

  /** To be called each tick. Returns who is to be master instead. Throws CorruptionError when nobody can go on. */
  heir(
    damage: DamagedRecordError | undefined,
    core: Pick<Core, 'role' | 'peers' | 'commit' | 'refusal'>,
    lastVersion: number,
  ): ReplicaId | undefined {
    if (damage !== this.#seen) this.#note(damage);
    if (damage === undefined) return undefined;
    const { version, file, offset, what } = damage;
    const { peers, role } = core;
    const best = bestSlave(core, version);
    this.#needsFiles = role !== 'master' || ++this.#ticks > PATIENCE_TICKS;
    // Again from time to time, for files may be as impossible.
    if (!this.#needsFiles || this.#ticks % PATIENCE_TICKS === 0)
      return core.refusal()?.reason === 'transferring' || best === NOBODY ? undefined : best;
    const isLost = best === NOBODY && version > core.commit;
    if (role !== 'master' || !isLost || peers.some((peer) => peer.role === 'offline'))
      return undefined;
    const lost = `${what}; no other replica has versions ${version} to ${lastVersion}`;
    throw new CorruptionError(file, offset, lost);
  }

  #note(damage: DamagedRecordError | undefined): void {
    this.#seen = damage;
    this.#ticks = 0;
    this.#needsFiles = false;
    if (damage === undefined) return;
    const { logger, vgId } = this.#options;
    const next = 'a replica that has it takes over, or a snapshot replaces it';
    logger.error('SYN', `vgId:${vgId}, ${damage.message}; ${next}`);
  }
}

/** The slave that has most, and `version` at least; NOBODY. */
function bestSlave({ peers }: Pick<Core, 'peers'>, version: number): ReplicaId {
  const slaves = peers.filter(({ role, matched }) => role === 'slave' && matched >= version);
  return slaves.toSorted((a, b) => b.matched - a.matched)[0]?.id ?? NOBODY;
}
