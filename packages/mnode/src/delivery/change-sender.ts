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
 * How far a change must have got before its caller goes on:
 * - `sent`: for a caller whose rows queue behind the change on the same path.
 * - `applied`: the vgroup's leader has it. That is enough for a lookup, and can be learned from a
 *   vgroup that serves reads but lacks the quorum for a write.
 * - `confirmed`: a majority has synced it.
 */
export type DeliveryStage = 'sent' | 'applied' | 'confirmed';

interface Waiter {
  readonly number: number;
  readonly stage: DeliveryStage;
  readonly settle: (failure: unknown) => void;
}

/** This leader's delivery state for one vgroup. */
interface DeliveryState {
  /**
   * The vnode has confirmed that a majority has synced the changes up to this number; -1 after a
   * renumbering.
   */
  confirmed: number;
  /**
   * While a message is in flight, the number of the last change that the vnode had applied before
   * it. Otherwise -1.
   */
  applied: number;
  /**
   * The number of the vnode's last change may differ from `confirmed`, so it is queried before
   * anything is sent.
   */
  isInDoubt: boolean;
  /** See `ChangeSender.historyOf`. */
  history: symbol;
  /** The vnode's tables do not match the numbered changes, so it needs a resync. */
  isDiverged: boolean;
  /** This leader placed the vgroup, and a majority of its replicas may not exist yet. */
  isNew: boolean;
  /** Changes up to this number are committed and due for delivery. */
  target: number;
  /** The vnode has caught up with this leader, and no attempt has failed since. */
  isPrompt: boolean;
  /** The `target` for which `onLagging` was last called. */
  reported: number;
  waiters: Waiter[];
  isRunning: boolean;
  /** The error of the last attempt, so that it is logged only once. */
  failure: string | undefined;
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
    resolvesOnSend: boolean,
  ): Promise<readonly unknown[]> {
    const { sdb } = this.#services;
    const dbs = new Set(records.flatMap((record) => ('db' in record ? [record.db] : [])));
    const vgroupsNow = (): VgroupState[] =>
      [...dbs].flatMap((db) => sdb.state.dbs.get(db)?.vgroups ?? []);
    const before = new Map(vgroupsNow().map((vgroup) => [vgroup, lastChangeOf(vgroup)]));
    const decided = sdb.proposeAndAwaitOutcome(records);
    const changed = vgroupsNow().filter((vgroup) => before.get(vgroup) !== lastChangeOf(vgroup));
    for (const vgroup of changed) if (!before.has(vgroup)) this.#deliveryOf(vgroup).isNew = true;
    const positions = positionsOf(changed);
    await decided;
    if (!sdb.isLeader) return []; // The next leader sends the commands and changes.
    const sent = commands.map((command) =>
      sendCommand(this.#services, command).then(nothing, (error: unknown) => error),
    );
    return failuresOf([
      ...sent,
      ...positions.map((position) =>
        this.#deliver(position, resolvesOnSend ? 'sent' : 'confirmed'),
      ),
    ]);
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

  /**
   * Retries every vgroup that may lack changes or whose position is in doubt, unless a delivery to
   * it is in progress.
   */
  async retry(): Promise<void> {
    const { sdb } = this.#services;
    for (const vgId of this.#deliveries.keys())
      if (sdb.state.vgroups.find(vgId) === undefined) this.#deliveries.delete(vgId);
    const due = this.#vgroups().filter((vgroup) => {
      const delivery = this.#deliveries.get(vgroup.vgId);
      return (
        delivery?.isRunning !== true &&
        (this.mayLackChanges(vgroup) || delivery?.isInDoubt === true)
      );
    });
    if (due.length === 0) return;
    const positions = positionsOf(due);
    await sdb.settled();
    await Promise.all(positions.map((position) => this.#deliver(position, 'confirmed')));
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
    for (const delivery of this.#deliveries.values()) settle(delivery, () => true, undefined);
    this.#deliveries = new Map();
  }

  #vgroups(): VgroupState[] {
    return [...this.#services.sdb.state.dbs.values()].flatMap(({ vgroups }) => vgroups);
  }

  #deliveryOf({ vgId, changes }: VgroupState): DeliveryState {
    let delivery = this.#deliveries.get(vgId);
    if (delivery === undefined) {
      const flags = { isInDoubt: true, isDiverged: false, isNew: false, isRunning: false };
      delivery = {
        ...flags,
        confirmed: changes.trimmed,
        applied: -1,
        history: Symbol(),
        target: 0,
        reported: 0,
        isPrompt: false,
        waiters: [],
        failure: undefined,
      };
      this.#deliveries.set(vgId, delivery);
    }
    return delivery;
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
    if (stage === 'applied' && number <= delivery.applied) return Promise.resolve();
    return new Promise((resolve) => {
      delivery.waiters.push({
        number,
        stage: vgroup.hasBegun ? stage : 'confirmed',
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
        settle(delivery, ({ number }) => number <= delivery.confirmed, undefined);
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
    if (place === undefined) return settle(delivery, () => true, undefined);
    delivery.isPrompt = false;
    if (delivery.target > delivery.reported) this.#services.onLagging(place);
    delivery.reported = delivery.target;
    const reason = errorMessageOf(error);
    if (reason !== delivery.failure && this.#deliveries.get(vgId) === delivery)
      logger.warn('MND', `vgId:${vgId} will get its schema changes later: ${reason}`);
    delivery.failure = reason;
    settle(delivery, () => true, error);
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
    const after = delivery.isInDoubt
      ? (await services.vnodes.catalog({ vgId: vgId as VgId, withTables: false })).lastChange
      : delivery.confirmed;
    const { vgroup } = this.#placeOf(vgId, delivery);
    if (after > lastChangeOf(vgroup)) return this.#renumber(vgId, delivery, after);
    if (after < delivery.confirmed) delivery.history = Symbol();
    delivery.confirmed = Math.min(delivery.confirmed, after);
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
    // Release the lookups that need only the changes which the vnode has already applied. Without a
    // quorum, the message below takes seconds to fail.
    if (vgroup.hasBegun) delivery.applied = after;
    settle(delivery, ({ number, stage }) => stage === 'applied' && number <= after, undefined);
    try {
      await this.#send(vgId, delivery, { after, last: after + payloads.length }, payloads);
    } finally {
      delivery.applied = -1;
    }
  }

  async #send(
    vgId: number,
    delivery: DeliveryState,
    { after, last }: { readonly after: number; readonly last: number },
    payloads: readonly Uint8Array[],
  ): Promise<void> {
    const head = encodeChanges([{ kind: 'sequence', after, last }]);
    const written = this.#services.vnodes.write(
      vgId as VgId,
      'change',
      joinChanges([head, ...payloads]),
    );
    settle(delivery, ({ number, stage }) => stage === 'sent' && number <= last, undefined);
    await written;
    await this.#services.markVgroupInUse(vgId);
    delivery.confirmed = last;
    delivery.isInDoubt = false;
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
      const head = encodeChanges([{ kind: 'sequence', after, last: after }]);
      await vnodes.write(vgId as VgId, 'change', joinChanges([head, payload]));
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
interface QueuePosition {
  readonly vgId: number;
  readonly number: number;
}

function positionsOf(vgroups: readonly VgroupState[]): QueuePosition[] {
  return vgroups.map((vgroup) => ({ vgId: vgroup.vgId, number: lastChangeOf(vgroup) }));
}

function nextMessage({ changes }: VgroupState, after: number, target: number): Uint8Array[] {
  const payloads: Uint8Array[] = [];
  for (let number = after, bytes = 0; number < target && bytes < MESSAGE_BYTES; number++) {
    payloads.push(changes.payloads[number - changes.trimmed]!);
    bytes += payloads.at(-1)!.length;
  }
  return payloads;
}

function settle(
  delivery: DeliveryState,
  isDone: (waiter: Waiter) => boolean,
  failure: unknown,
): void {
  const done = delivery.waiters.filter(isDone);
  delivery.waiters = delivery.waiters.filter((waiter) => !isDone(waiter));
  for (const waiter of done) waiter.settle(failure);
}

const nothing = (): undefined => undefined;

async function failuresOf(results: readonly Promise<unknown>[]): Promise<unknown[]> {
  return (await Promise.all(results)).filter((failure) => failure !== undefined);
}
