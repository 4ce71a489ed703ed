import { ErrorCode, TaosError, errorMessageOf, type Logger, type VgId } from '@tdnode/common';
import {
  encodeChanges,
  encodeInPayloads,
  joinChanges,
  type SdbRecord,
  type VnodeConfig,
  type VnodeService,
} from '@tdnode/contracts';
import { setChangesRecords } from '../sdb/bounded-records.ts';
import { lastChangeOf } from '../sdb/change-queue.ts';
import type { VgroupState } from '../sdb/db-state.ts';
import { undeliveredChildTables } from '../sdb/old-changes.ts';
import type { Sdb } from '../sdb/sdb.ts';
import type { VgroupPlace } from '../sdb/vgroup-index.ts';
import {
  newDeliveryState,
  settleAll,
  settleReached,
  type DeliveryStage,
  type DeliveryState,
} from './delivery-state.ts';
import { planResync } from './resync.ts';
import { sendCommand, type CommandRoutes, type VgroupCommand } from './vnode-commands.ts';

/**
 * A message ends with the change that reaches this size, because a vnode applies it in one step.
 */
const MESSAGE_BYTES = 32 * 1024;
/**
 * Consecutive refusals after which an attempt fails. A few are normal while late messages of a
 * deposed mnode leader still advance the vnode's position.
 */
const MAX_REFUSALS = 3;
/**
 * Each takeover starts a new epoch. Change numbers then restart at the epoch times this value,
 * above any that the lost leader can have assigned.
 */
const NUMBERS_PER_EPOCH = 2 ** 32;

/** The dependencies of a `ChangeSender`. */
export interface SenderServices extends CommandRoutes {
  readonly sdb: Sdb;
  readonly vnodes: VnodeService;
  readonly logger: Logger;
  /** Whether the feature level lets vnodes hold changes. */
  mayHold(): boolean;
  /** Called when a statement is about to return although this vgroup lacks its changes. */
  onLagging(place: VgroupPlace): void;
  configOf(place: VgroupPlace): VnodeConfig;
  /** Returns the error for a vgroup that cannot serve, or undefined if it may. */
  unavailability(place: VgroupPlace): TaosError | undefined;
  /**
   * Called when a vgroup has accepted a change. Resolves once `hasBegun`, which records that fact,
   * is committed; after that a missing replica is never created empty again.
   */
  markVgroupInUse(vgId: number): Promise<void>;
}

/**
 * Sends each vgroup its queue of numbered table changes (sdb/change-queue.ts), and vnodes their
 * commands. It is active only on the mnode leader.
 *
 * A vnode's position is the number of the last change that it has applied. Each message names the
 * change that it follows, and a vnode at another position refuses it. The sender then queries the
 * position and resumes from there. So no change is repeated, skipped or reordered, regardless of
 * which mnode sends it or how late it arrives. If the queue no longer has the changes that a vnode
 * needs, the sender does a resync: it compares the two catalogs and sends the differences. A vnode
 * responds once a majority has synced the message. An unreachable vgroup does not block the others.
 *
 * A message whose callers write rows next is *held* instead: the vnode responds at once, logs it
 * with those rows, and confirms it in a separate call. See docs/internals/formats/change.md.
 */
export class ChangeSender {
  readonly #services: SenderServices;
  #deliveries = new Map<number, DeliveryState>();

  constructor(services: SenderServices) {
    this.#services = services;
  }

  /** Returns whether the vgroup may lack some metadata change. */
  mayLackChanges(vgroup: VgroupState): boolean {
    const delivery = this.#deliveries.get(vgroup.vgId);
    const { isNumbered, trimmed } = vgroup.changes;
    return !isNumbered || (delivery?.confirmed ?? trimmed) < lastChangeOf(vgroup);
  }

  /** Whether it may lack the changes of a statement that has returned. */
  isLagging(vgroup: VgroupState): boolean {
    return this.#deliveries.get(vgroup.vgId)?.isPrompt !== true && this.mayLackChanges(vgroup);
  }

  /**
   * The payloads of a vgroup's unconfirmed changes, oldest first. Undefined unless the vgroup has
   * kept up with this leader, because they may then be many, and their delivery may have ceased.
   */
  unconfirmedChanges(vgroup: VgroupState): readonly Uint8Array[] | undefined {
    if (!this.mayLackChanges(vgroup)) return [];
    const { isNumbered, trimmed, payloads } = vgroup.changes;
    const { confirmed, isPrompt, isInDoubt } = this.#deliveryOf(vgroup);
    if (!isNumbered || !isPrompt || isInDoubt || confirmed < trimmed) return undefined;
    return payloads.slice(confirmed - trimmed);
  }

  /**
   * Returns a token for the history of changes that this leader knows a vgroup to have. The token
   * is replaced when the vnode turns out to have lost confirmed changes, or the leadership ends.
   */
  historyOf(vgroup: VgroupState): symbol {
    return this.#deliveryOf(vgroup).history;
  }

  /**
   * Proposes `records` and, once they are committed, sends `commands` and the changes that the
   * records queued. Rejects if the proposal fails. Otherwise the change stands, and the result
   * lists the errors of the vgroups that will receive it later.
   */
  async commit(
    records: readonly SdbRecord[],
    commands: readonly VgroupCommand[],
    stage: DeliveryStage,
  ): Promise<readonly unknown[]> {
    const { sdb } = this.#services;
    const dbs = new Set(records.flatMap((record) => ('db' in record ? [record.db] : [])));
    const vgroupsNow = (): VgroupState[] =>
      [...dbs].flatMap((db) => sdb.state.dbs.get(db)?.vgroups ?? []);
    const before = new Map(vgroupsNow().map((vgroup) => [vgroup, lastChangeOf(vgroup)]));
    const decided = sdb.proposeAndAwaitOutcome(records);
    const changed = vgroupsNow().filter((vgroup) => before.get(vgroup) !== lastChangeOf(vgroup));
    for (const vgroup of changed) if (!before.has(vgroup)) this.#deliveryOf(vgroup).isNew = true;
    for (const vgroup of changed) this.#deliveryOf(vgroup).proposed = lastChangeOf(vgroup);
    const positions = positionsOf(changed);
    await decided;
    if (!sdb.isLeader) return []; // The next leader sends the commands and changes.
    const sent = commands.map((command) =>
      sendCommand(this.#services, command).then(nothing, (error: unknown) => error),
    );
    return failuresOf([...sent, ...positions.map((position) => this.#deliver(position, stage))]);
  }

  /**
   * Waits until these vgroups have all changes so far, and returns the errors of those that cannot
   * get them yet.
   */
  async catchUp(
    vgroups: readonly VgroupState[],
    stage: DeliveryStage = 'confirmed',
  ): Promise<readonly unknown[]> {
    const positions = positionsOf(vgroups.filter((vgroup) => this.mayLackChanges(vgroup)));
    if (positions.length === 0) return [];
    await this.#services.sdb.settled();
    return failuresOf(positions.map((position) => this.#deliver(position, stage)));
  }

  /** Like `catchUp`, but only up to these positions. It waits for no later record to be committed. */
  async catchUpTo(
    positions: readonly QueuePosition[],
    stage: DeliveryStage,
  ): Promise<readonly unknown[]> {
    const { sdb } = this.#services;
    const isDue = ({ vgId, number }: QueuePosition): boolean =>
      number <= (this.#deliveries.get(vgId)?.target ?? -1);
    if (!positions.every(isDue)) await sdb.settled();
    // A failover may have rolled changes back since the caller read the positions.
    const limited = positions.map(({ vgId, number }) => {
      const vgroup = sdb.state.vgroups.find(vgId)?.vgroup;
      return { vgId, number: vgroup === undefined ? 0 : Math.min(number, lastChangeOf(vgroup)) };
    });
    return failuresOf(limited.map((position) => this.#deliver(position, stage)));
  }

  /**
   * Retries every vgroup that may lack changes or whose position is in doubt, unless a delivery to
   * it is in progress.
   */
  async retry(): Promise<void> {
    const { sdb } = this.#services;
    for (const vgId of this.#deliveries.keys())
      if (sdb.state.vgroups.find(vgId) === undefined) this.#deliveries.delete(vgId);
    const due = this.#vgroups().filter((vgroup) => this.#needsRetry(vgroup));
    if (due.length === 0) return;
    const positions = positionsOf(due);
    await sdb.settled();
    await Promise.all(positions.map((position) => this.#deliver(position, 'confirmed')));
  }

  #needsRetry(vgroup: VgroupState): boolean {
    const delivery = this.#deliveries.get(vgroup.vgId);
    if (delivery === undefined) return this.mayLackChanges(vgroup);
    // A retry would send as a write what a statement is about to have held.
    const isAboutToRun = delivery.proposed > delivery.target;
    if (isAboutToRun || delivery.isRunning || delivery.isConfirming) return false;
    return this.mayLackChanges(vgroup) || delivery.isInDoubt;
  }

  /**
   * Called with the number of the last change that a vgroup's leader reports. An unexpected number
   * makes the next retry query the position, because the vnode may have lost changes with its disk.
   */
  noteReport(vgId: number, lastChange: number): void {
    const vgroup = this.#services.sdb.state.vgroups.find(vgId)?.vgroup;
    if (vgroup === undefined || this.mayLackChanges(vgroup) || lastChange === lastChangeOf(vgroup))
      return;
    this.#deliveryOf(vgroup).isInDoubt = true;
  }

  /**
   * Returns the records that remove confirmed changes from the queues, or undefined while any queue
   * awaits renumbering, as after a takeover or an upgrade from release 0.1.0.
   */
  trims(): SdbRecord[] | undefined {
    const { state } = this.#services.sdb;
    if (this.#vgroups().some(({ changes }) => !changes.isNumbered)) return undefined;
    return [...this.#deliveries].flatMap(([vgId, { confirmed }]): SdbRecord[] => {
      const place = state.vgroups.find(vgId);
      if (place === undefined || confirmed <= place.vgroup.changes.trimmed) return [];
      return [{ kind: 'trimChanges', db: place.db.name, vgId, trimmed: confirmed }];
    });
  }

  /**
   * Called when this mnode loses leadership. Resolves all waiters without an error, because the
   * next leader sends the committed changes.
   */
  abandon(): void {
    for (const delivery of this.#deliveries.values()) settleAll(delivery);
    this.#deliveries = new Map();
  }

  #vgroups(): VgroupState[] {
    return [...this.#services.sdb.state.dbs.values()].flatMap(({ vgroups }) => vgroups);
  }

  #deliveryOf(vgroup: VgroupState): DeliveryState {
    return this.#deliveries.getOrInsertComputed(vgroup.vgId, () => newDeliveryState(vgroup));
  }

  /**
   * Resolves with undefined once the vgroup has the changes up to `number`, or with the error if it
   * cannot get them yet.
   */
  #deliver({ vgId, number }: QueuePosition, stage: DeliveryStage): Promise<unknown> {
    const vgroup = this.#services.sdb.state.vgroups.find(vgId)?.vgroup;
    if (vgroup === undefined) return Promise.resolve();
    const delivery = this.#deliveryOf(vgroup);
    delivery.target = Math.max(delivery.target, number);
    if (stage !== 'confirmed' && number <= delivery.applied) return Promise.resolve();
    // The first change of a vgroup must be confirmed, which records that it is in use.
    const needsSync = !vgroup.hasBegun || (stage === 'held' && !this.#services.mayHold());
    return new Promise((resolve) => {
      delivery.waiters.push({
        number,
        stage: needsSync ? 'confirmed' : stage,
        settle: resolve,
      });
      if (delivery.isRunning) return;
      delivery.isRunning = true;
      // Statements whose records were synced together share a message.
      queueMicrotask(() => void this.#run(vgId, delivery));
    });
  }

  async #run(vgId: number, delivery: DeliveryState): Promise<void> {
    let refusals = 0;
    while (delivery.waiters.length > 0) {
      try {
        await this.#step(vgId, delivery);
        refusals = 0;
        delivery.failure = undefined;
        delivery.isPrompt ||= delivery.confirmed >= delivery.target;
        settleReached(delivery, 'confirmed', delivery.confirmed);
      } catch (error) {
        delivery.isInDoubt = true;
        const code = error instanceof TaosError ? error.code : undefined;
        delivery.isDiverged ||= code === ErrorCode.TDB_INVALID_TABLE_ID;
        const isRefused =
          code === ErrorCode.TDB_INVALID_ACTION || code === ErrorCode.TDB_INVALID_TABLE_ID;
        if (!isRefused || ++refusals === MAX_REFUSALS) this.#fail(vgId, delivery, error);
      }
    }
    delivery.isRunning = false;
  }

  #fail(vgId: number, delivery: DeliveryState, error: unknown): void {
    const { sdb, logger } = this.#services;
    const place = sdb.state.vgroups.find(vgId);
    // A vgroup that was dropped meanwhile needs nothing.
    if (place === undefined) return settleAll(delivery);
    delivery.isPrompt = false;
    if (delivery.target > delivery.reported) this.#services.onLagging(place);
    delivery.reported = delivery.target;
    const reason = errorMessageOf(error);
    if (reason !== delivery.failure && this.#deliveries.get(vgId) === delivery)
      logger.warn('MND', `vgId:${vgId} will get its schema changes later: ${reason}`);
    delivery.failure = reason;
    settleAll(delivery, error);
  }

  /**
   * Returns the vgroup's current metadata. Throws if it was dropped or this mnode's leadership has
   * ended.
   */
  #placeOf(vgId: number, delivery: DeliveryState): VgroupPlace {
    const place = this.#services.sdb.state.vgroups.find(vgId);
    if (place !== undefined && this.#deliveries.get(vgId) === delivery) return place;
    throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
  }

  /** Sends at most one batch of changes. */
  async #step(vgId: number, delivery: DeliveryState): Promise<void> {
    const services = this.#services;
    const place = this.#placeOf(vgId, delivery);
    if (!place.vgroup.changes.isNumbered) return this.#renumber(vgId, delivery, 0);
    // A vgroup that has accepted a change is never created again: an empty vnode in place of a lost
    // one would return empty results.
    if (!place.vgroup.hasBegun && (delivery.isNew || place.vgroup.replicas.length === 1))
      await sendCommand(services, { kind: 'create', config: services.configOf(place) });
    delivery.isNew = false;
    if (!delivery.isInDoubt && delivery.target <= delivery.confirmed) return;
    const unavailability = services.unavailability(place);
    if (unavailability !== undefined) throw unavailability;
    const { isInDoubt } = delivery;
    const after = isInDoubt ? await this.#queryPosition(vgId) : delivery.position;
    const { vgroup } = this.#placeOf(vgId, delivery);
    if (after > lastChangeOf(vgroup)) return this.#renumber(vgId, delivery, after);
    if (after < delivery.confirmed) delivery.history = Symbol();
    delivery.confirmed = Math.min(delivery.confirmed, after);
    delivery.position = after;
    const { stored, coversFrom } = vgroup.tagValues;
    // The vnode is behind the change from which the tag set is valid, so it may have older tag
    // values that the set lacks. Once the vnode has caught up, nothing would reveal that, so the
    // set is discarded before the missing changes are sent.
    if (stored !== undefined && after < coversFrom)
      return services.sdb.propose([{ kind: 'forgetTagValues', vgId }]);
    if (after < vgroup.changes.trimmed || delivery.isDiverged) return this.#resync(vgId, delivery);
    delivery.isInDoubt = false;
    // If the vnode is beyond `confirmed`, its last changes may not be synced yet. A message is then
    // sent even if it is empty, because the response confirms that they are.
    if (after === delivery.confirmed && after >= delivery.target && vgroup.hasBegun) return;
    const payloads = nextMessage(vgroup, after, delivery.target);
    const sequence = { after, last: after + payloads.length };
    // After a doubt, only a write shows why the vnode has not taken the changes.
    const needsWrite = isInDoubt || delivery.waiters.some(({ stage }) => stage === 'confirmed');
    if (!needsWrite) {
      if (delivery.waiters.some(({ number }) => number <= after))
        return this.#verifyHeld(vgId, delivery);
      if (delivery.waiters.some(({ stage }) => stage === 'held'))
        return this.#hold(vgId, delivery, sequence, payloads);
    }
    // Release the lookups that need only the changes which the vnode has already applied. Without a
    // quorum, the message below takes seconds to fail.
    if (vgroup.hasBegun) delivery.applied = isInDoubt ? after : delivery.confirmed;
    settleReached(delivery, 'applied', delivery.applied);
    try {
      await this.#send(vgId, delivery, sequence, payloads);
    } finally {
      delivery.applied = -1;
    }
  }

  /** The vnode applies the changes that it holds before it responds. */
  async #queryPosition(vgId: number): Promise<number> {
    const found = await this.#services.vnodes.catalog({ vgId: vgId as VgId, withTables: false });
    return found.lastChange;
  }

  async #send(
    vgId: number,
    delivery: DeliveryState,
    sequence: Sequence,
    payloads: readonly Uint8Array[],
  ): Promise<void> {
    await this.#services.vnodes.write(vgId as VgId, 'change', messageOf(sequence, payloads));
    await this.#services.markVgroupInUse(vgId);
    delivery.confirmed = sequence.last;
    delivery.position = sequence.last;
    delivery.isInDoubt = false;
  }

  async #hold(
    vgId: number,
    delivery: DeliveryState,
    sequence: Sequence,
    payloads: readonly Uint8Array[],
  ): Promise<void> {
    const payload = messageOf(sequence, payloads);
    await this.#services.vnodes.holdChanges({ vgId: vgId as VgId, payload });
    delivery.position = sequence.last;
    settleReached(delivery, 'held', sequence.last);
    if (!delivery.isConfirming) void this.#confirmHeld(vgId, delivery);
  }

  /**
   * Serves the waiters of changes that were held earlier. Those may be lost by now, which is why a
   * writer whose rows were refused asks again.
   */
  async #verifyHeld(vgId: number, delivery: DeliveryState): Promise<void> {
    const position = await this.#queryPosition(vgId);
    if (position === delivery.position) settleReached(delivery, 'applied', position);
    else delivery.isInDoubt = true;
  }

  /** Advances `confirmed` to `position`, without holding up further messages. */
  async #confirmHeld(vgId: number, delivery: DeliveryState): Promise<void> {
    const { vnodes, logger } = this.#services;
    const isDue = (): boolean =>
      this.#deliveries.get(vgId) === delivery && delivery.confirmed < delivery.position;
    delivery.isConfirming = true;
    try {
      while (isDue()) {
        const { position, target } = delivery;
        const synced = await vnodes.confirmChanges({ vgId: vgId as VgId });
        // Another replica leads now, or the vnode was found further back meanwhile.
        if (synced < position || delivery.position < position) break;
        delivery.confirmed = Math.max(delivery.confirmed, position);
        delivery.isPrompt ||= position >= target && !delivery.isInDoubt;
        settleReached(delivery, 'confirmed', position);
      }
    } catch (error) {
      logger.debug('MND', () => `vgId:${vgId} gets held changes again: ${errorMessageOf(error)}`);
    }
    delivery.isConfirming = false;
    if (!isDue()) return;
    delivery.isInDoubt = true;
    await this.#deliver({ vgId, number: delivery.target }, 'confirmed');
  }

  /** Renumbers the queue above any number that a vnode has, which forces a resync of the vgroup. */
  async #renumber(vgId: number, delivery: DeliveryState, above: number): Promise<void> {
    const { sdb } = this.#services;
    const { db, vgroup } = this.#placeOf(vgId, delivery);
    const trimmed = Math.max(above, lastChangeOf(vgroup), sdb.epoch * NUMBERS_PER_EPOCH) + 1;
    // The empty change keeps the queue ahead of the vnode until the resync is done, so that later
    // leaders also see that one is needed.
    const payloads = [
      ...undeliveredChildTables(db, vgroup),
      ...vgroup.changes.payloads,
      encodeChanges([]),
    ];
    await sdb.propose(setChangesRecords({ db: db.name, vgId, trimmed, payloads }));
    delivery.confirmed = -1;
    delivery.position = -1;
    delivery.isInDoubt = true;
    delivery.target = Math.max(delivery.target, trimmed + payloads.length);
  }

  async #resync(vgId: number, delivery: DeliveryState): Promise<void> {
    const { sdb, vnodes, logger } = this.#services;
    const found = await vnodes.catalog({ vgId: vgId as VgId, withTables: true });
    const place = this.#placeOf(vgId, delivery);
    const { changes, dropped, untagged } = planResync(sdb.state, place, found);
    const last = lastChangeOf(place.vgroup);
    await sdb.settled();
    const after = found.lastChange;
    const payloads = encodeInPayloads(changes);
    // The vnode's position stays until the last message, so an interrupted resync starts again.
    for (const payload of payloads.slice(0, -1)) {
      await vnodes.write(vgId as VgId, 'change', messageOf({ after, last: after }, [payload]));
    }
    await this.#send(vgId, delivery, { after, last }, payloads.slice(-1));
    delivery.isDiverged = false;
    logger.info(
      'MND',
      `vgId:${vgId} had its catalog resynchronized; tables removed that had been dropped: ${dropped}`,
    );
    if (untagged.length > 0)
      logger.error(
        'MND',
        `vgId:${vgId} had lost ${untagged.length} tables, which now have NULL tags; set their tags again: ${untagged.slice(0, 20).join(', ')}`,
      );
  }
}

/** The number of a vgroup's last change at some moment. */
export interface QueuePosition {
  readonly vgId: number;
  readonly number: number;
}

function positionsOf(vgroups: readonly VgroupState[]): QueuePosition[] {
  return vgroups.map((vgroup) => ({ vgId: vgroup.vgId, number: lastChangeOf(vgroup) }));
}

/** The number of the change that a message follows, and that of its last one. */
interface Sequence {
  readonly after: number;
  readonly last: number;
}

function messageOf(sequence: Sequence, payloads: readonly Uint8Array[]): Uint8Array {
  return joinChanges([encodeChanges([{ kind: 'sequence', ...sequence }]), ...payloads]);
}

function nextMessage({ changes }: VgroupState, after: number, target: number): Uint8Array[] {
  const payloads: Uint8Array[] = [];
  for (let number = after, bytes = 0; number < target && bytes < MESSAGE_BYTES; number++) {
    payloads.push(changes.payloads[number - changes.trimmed]!);
    bytes += payloads.at(-1)!.length;
  }
  return payloads;
}

const nothing = (): undefined => undefined;

async function failuresOf(results: readonly Promise<unknown>[]): Promise<unknown[]> {
  return (await Promise.all(results)).filter((failure) => failure !== undefined);
}
