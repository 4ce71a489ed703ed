import { dnodeOf, type VgId } from '@tdnode/common';
import type { Move } from '@tdnode/contracts';
import { vnodeConfig, type ClusterContext } from '../cluster/cluster-context.ts';
import {
  canStore,
  findVgroup,
  leaderOf,
  memberOn,
  type ClusterView,
  type VgroupPlace,
} from '../cluster/view.ts';
import { logDeferred } from './log-deferred.ts';
import { nextStep, type Step } from './step.ts';

/** Delay before a failed step is retried. */
const RETRY_MS = 1000;

/** Maximum steps in one task of a vgroup. A move takes about six. */
const MAX_STEPS_PER_TASK = 12;

/** Copies the membership from a vgroup's Raft log into its sdb record, if that is older. */
type MirrorMembers = (place: VgroupPlace) => Promise<void>;

/**
 * Advances the moves that are recorded in the sdb, step by step.
 *
 * At most one task drives a vgroup at a time. Every step is derived from the current sdb and vnode
 * reports, so a new mnode leader continues where the old one stopped. A failed step is retried
 * after `RETRY_MS` and does not block other vgroups.
 */
export class MoveDriver {
  readonly #context: ClusterContext;
  readonly #view: ClusterView;
  readonly #mirrorMembers: MirrorMembers;
  /** The running task of each vgroup. */
  readonly #driving = new Map<number, Promise<void>>();
  /** Earliest retry time of each vgroup whose step failed. */
  readonly #retryAt = new Map<number, number>();
  #isClosed = false;

  constructor(context: ClusterContext, view: ClusterView, mirrorMembers: MirrorMembers) {
    this.#context = context;
    this.#view = view;
    this.#mirrorMembers = mirrorMembers;
  }

  /** Starts a task for each move that has none. Failed steps are logged. */
  tick(now: number): void {
    for (const { vgroup } of this.#view.state.vgroups.moving) this.#drive(vgroup.vgId, now);
  }

  /** Forgets the retry times. Running tasks end on their own. */
  reset(): void {
    this.#retryAt.clear();
  }

  /** Resolves when no vgroup is being driven. */
  async settled(): Promise<void> {
    while (this.#driving.size > 0) await Promise.all(this.#driving.values());
  }

  /** Starts no more steps and waits for the running ones. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.settled();
  }

  #drive(vgId: number, now: number): void {
    if (this.#isClosed || this.#driving.has(vgId)) return;
    if (now < (this.#retryAt.get(vgId) ?? -Infinity)) return;
    const work = this.#steps(vgId)
      .then(() => void this.#retryAt.delete(vgId))
      .catch((error: unknown) => {
        this.#retryAt.set(vgId, this.#context.clock.monotonic() + RETRY_MS);
        logDeferred(this.#context.logger, `vgId:${vgId} cannot move yet`, error);
      })
      .finally(() => this.#driving.delete(vgId));
    this.#driving.set(vgId, work);
  }

  async #steps(vgId: number): Promise<void> {
    for (let i = 0; i < MAX_STEPS_PER_TASK && !this.#isClosed; i++) {
      await this.#poll(vgId);
      const place = findVgroup(this.#view.state, vgId);
      if (place === undefined) return;
      await this.#mirrorMembers(place);
      const { move } = place.vgroup;
      const leader = leaderOf(this.#view, place.vgroup);
      if (move === undefined || leader === undefined) return;
      const { state, liveness } = this.#view;
      const step = nextStep({
        move,
        leader: leader.dnodeId,
        members: leader.members,
        wanted: place.db.options.replica,
        isUsable: (id) => canStore(this.#view, id) && state.dnodes.get(id)?.isDropping === false,
        isGone: (id) => !liveness.isOnline(id) && state.dnodes.get(id)?.isDropping !== false,
        vnode: (id) => liveness.of(id).vnodes.get(vgId),
      });
      if (step.kind === 'wait') return;
      // The replica that leaves may be the only one with WAL that change feed consumers or the WAL
      // archive (for backups) have yet to read. So its removal, and the transfer that precedes the
      // removal of a leader, wait until that WAL is copied to the other replicas.
      const isRemovingSource =
        step.kind === 'changeMembers' && ['remove', 'transfer'].includes(step.change.kind);
      if (isRemovingSource && (await this.#context.copyRetainedWal?.(vgId)) === false) return;
      await this.#executeStep(place, leader.dnodeId, step);
    }
  }

  async #executeStep(
    place: VgroupPlace,
    leader: number,
    step: Exclude<Step, { readonly kind: 'wait' }>,
  ): Promise<void> {
    const { commands } = this.#context;
    const vgId = place.vgroup.vgId as VgId;
    switch (step.kind) {
      case 'createVnode': {
        const replicas = [...place.vgroup.replicas, step.dnodeId];
        const config = vnodeConfig(this.#context, place.db, vgId, replicas);
        await commands(step.dnodeId).createVnode({ config, life: step.life });
        return;
      }
      case 'changeMembers':
        await commands(leader).changeMembers({ vgId, change: step.change });
        return;
      case 'setMove': {
        const before = place.vgroup.move;
        const record = { kind: 'setMove', db: place.db.name, vgId, move: step.move } as const;
        await this.#context.sdb.propose([record]);
        if (step.move === undefined && before !== undefined)
          await this.#dropLeftover(place, before);
        return;
      }
    }
  }

  /**
   * Drops the vnode that a finished move left behind. If this fails, the response to the next
   * status report drops it.
   */
  async #dropLeftover({ vgroup }: VgroupPlace, { source, target }: Move): Promise<void> {
    const vgId = vgroup.vgId as VgId;
    const members = leaderOf(this.#view, vgroup)?.members;
    if (members === undefined) return;
    this.#context.logger.info(
      'MND',
      `vgId:${vgId} is on dnodes ${members.voters.map(dnodeOf).join(', ')} now`,
    );
    for (const id of [source, target]) {
      if (id === 0 || memberOn(members, id) !== undefined) continue;
      if (this.#view.liveness.isOnline(id)) await this.#context.commands(id).dropVnode({ vgId });
    }
  }

  /**
   * Refreshes the vnode reports of all dnodes in a move. The target is polled after the leader, so
   * a target at the leader's version has caught up.
   */
  async #poll(vgId: number): Promise<void> {
    const { liveness } = this.#view;
    const place = findVgroup(this.#view.state, vgId);
    if (place === undefined) return;
    const { replicas, move } = place.vgroup;
    const target = move?.target ?? 0;
    const pollDnode = async (id: number): Promise<void> => {
      if (!liveness.isOnline(id)) return;
      liveness.putVnode(
        id,
        vgId,
        await this.#context.commands(id).vnodeReport({ vgId: vgId as VgId }),
      );
    };
    const others = replicas.filter((id) => id !== target);
    const asked = await Promise.allSettled(others.map(pollDnode));
    if (target !== 0) await pollDnode(target);
    for (const answer of asked)
      if (answer.status === 'rejected' && others.length === 1) throw answer.reason;
  }
}
