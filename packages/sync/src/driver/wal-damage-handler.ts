import { CorruptionError, type Logger } from '@tdnode/common';
import type { DamagedRecordError } from '@tdnode/wal';
import { NO_REPLICA, type ReplicaId } from '../core/types.ts';
import type { Core } from './replica-services.ts';

/**
 * How long the leader waits to learn its followers' progress and transfer leadership, before it
 * flushes instead.
 */
const TRANSFER_TIMEOUT_TICKS = 30;

/** What the handler needs for logging. */
export interface WalDamageOptions {
  readonly logger: Logger;
  readonly vgId: number;
}

/**
 * Decides what a replica does about an unreadable WAL record that a follower still needs.
 *
 * The record's effect is in memory, so the leader keeps serving and transfers leadership to a
 * follower that has the record. After that, or if there is no such follower, it flushes and
 * restarts its log after the damage; followers that still lack the record get a snapshot. An
 * uncommitted record cannot be flushed, so if all peers are online and none has it, the replica
 * stops and reports the lost versions.
 */
export class WalDamageHandler {
  readonly #options: WalDamageOptions;
  #knownDamage: DamagedRecordError | undefined;
  #ticks = 0;
  #needsFlush = false;

  constructor(options: WalDamageOptions) {
    this.#options = options;
  }

  /**
   * Whether the state machine must flush now, so that the damaged part of the log can be dropped.
   */
  get needsFlush(): boolean {
    return this.#needsFlush;
  }

  /**
   * Called on each tick. Returns the follower to transfer leadership to, if any. Throws
   * CorruptionError if the record is lost on all replicas.
   */
  tick(
    damage: DamagedRecordError | undefined,
    core: Pick<Core, 'role' | 'peers' | 'commit' | 'refusal'>,
    lastVersion: number,
  ): ReplicaId | undefined {
    if (damage !== this.#knownDamage) this.#onDamageChanged(damage);
    if (damage === undefined) return undefined;
    const { version, file, offset, what } = damage;
    const { peers, role } = core;
    const best = bestFollower(core, version);
    this.#needsFlush = role !== 'master' || ++this.#ticks > TRANSFER_TIMEOUT_TICKS;
    // After the timeout, still retry the transfer periodically, because the flush may be impossible
    // too.
    if (!this.#needsFlush || this.#ticks % TRANSFER_TIMEOUT_TICKS === 0)
      return core.refusal()?.reason === 'transferring' || best === NO_REPLICA ? undefined : best;
    const isLost = best === NO_REPLICA && version > core.commit;
    if (role !== 'master' || !isLost || peers.some((peer) => peer.role === 'offline'))
      return undefined;
    const lost = `${what}; no other replica has versions ${version} to ${lastVersion}`;
    throw new CorruptionError(file, offset, lost);
  }

  #onDamageChanged(damage: DamagedRecordError | undefined): void {
    this.#knownDamage = damage;
    this.#ticks = 0;
    this.#needsFlush = false;
    if (damage === undefined) return;
    const { logger, vgId } = this.#options;
    const next = 'a replica that has it takes over, or a snapshot replaces it';
    logger.error('SYN', `vgId:${vgId}, ${damage.message}; ${next}`);
  }
}

/**
 * The caught-up follower (role `slave`) with the highest match index of at least `version`, or
 * NO_REPLICA.
 */
function bestFollower({ peers }: Pick<Core, 'peers'>, version: number): ReplicaId {
  const followers = peers.filter(({ role, matched }) => role === 'slave' && matched >= version);
  return followers.toSorted((a, b) => b.matched - a.matched)[0]?.id ?? NO_REPLICA;
}
