import { errorMessageOf, type VgId } from '@tdnode/common';
import { Level, OLDEST_OFFSET, optionsHash } from '@tdnode/contracts';
import { isShortOfSpace } from '../balance/score.ts';
import { vnodeConfig } from '../cluster/cluster-context.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import { levelInForce } from '../sdb/state.ts';
import { streamHolds } from '../sdb/stream-sources.ts';

const INTERVAL_MS = 60_000;

/** The last orders for one database. */
interface Round {
  /** Monotonic ms. */
  readonly at: number;
  readonly hash: number;
}

/**
 * Orders the vgroups to remove expired rows, once a minute and when a database's options change.
 * Only the mnode knows the current `keep` and what continuous queries still need.
 */
export class RowExpiry {
  readonly #context: Context;
  readonly #rounds = new WeakMap<DbState, Round>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Sends the orders that are due. It does not wait, so a vgroup without a leader delays no other. */
  step(): void {
    const context = this.#context;
    const state = stateOf(context);
    if (levelInForce(state) < Level.retentionCutoff) return;
    const at = context.clock.monotonic();
    for (const db of state.dbs.values()) {
      const { options, stableKeeps, feedKeep } = vnodeConfig(context, db, 0, []);
      const hash = optionsHash(options, stableKeeps, feedKeep);
      const last = this.#rounds.get(db);
      if (last?.hash === hash && at < last.at + INTERVAL_MS) continue;
      this.#rounds.set(db, { at, hash });
      this.#order(db, hash);
    }
  }

  #order(db: DbState, hash: number): void {
    const { clock, logger, vnodes } = this.#context;
    const needs = streamHolds(stateOf(this.#context), db.name);
    for (const vgroup of db.vgroups) {
      const vgId = vgroup.vgId as VgId;
      const graceMs = this.#graceMsOf(vgroup);
      const holds = needs.map(({ reader, uid, from }) => {
        const offset = db.feed.streams.get(reader)?.positions.get(vgId)?.offset ?? OLDEST_OFFSET;
        return { uid, from, offset };
      });
      vnodes
        .removeExpired({ vgId, optionsHash: hash, nowMs: clock.now(), graceMs, holds })
        .catch((error: unknown) => {
          // The next round repeats the order, and an unavailable vgroup is reported elsewhere.
          logger.debug('MND', () => `vgId:${vgId}, expired rows stay: ${errorMessageOf(error)}`);
        });
    }
  }

  /** A full disk ends the grace period, as it does for dropped tables. */
  #graceMsOf({ replicas }: VgroupState): number {
    const { cluster, config } = this.#context;
    const { liveness } = cluster;
    const isFull = replicas.some((id) => liveness.isOnline(id) && isShortOfSpace(liveness.of(id)));
    return isFull ? 0 : config.dropGraceMs;
  }
}
