import { ErrorCode, TaosError, errorMessageOf, type Logger, type VgId } from '@tdnode/common';
import {
  encodeChanges,
  joinChanges,
  type SdbRecord,
  type VnodeConfig,
  type VnodeService,
} from '@tdnode/contracts';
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
  configOf(place: VgroupPlace): VnodeConfig;
  /** Returns the error for a vgroup that cannot serve, or undefined if it may. */
  unavailability(place: VgroupPlace): TaosError | undefined;
  /**
   * Called when a vgroup has accepted a change. Resolves once `hasBegun`, which records that fact,
   * is committed; after that a missing replica is never created empty again.
   */
  noteBegun(vgId: number): Promise<void>;
}

interface Waiter {
  readonly number: number;
  /**
   * Set if the caller's rows queue behind the change on the same path, so that the caller need not
   * wait for the vnode to confirm the change.
   */
  readonly resolvesOnSend: boolean;
  readonly settle: (failure: unknown) => void;
}

/** This leader's delivery state for one vgroup. */
interface Link {
  /**
   * The vnode has confirmed that a majority has synced the changes up to this number; -1 after a
   * renumbering.
   */
  confirmed: number;
  /**
   * The number of the vnode's last change may differ from `confirmed`, so it is queried before
   * anything is sent.
   */
  isInDoubt: boolean;
  /** The vnode's tables do not match the numbered changes, so it needs a resync. */
  isDiverged: boolean;
  /** This leader placed the vgroup, and a majority of its replicas may not exist yet. */
  isNew: boolean;
  /** Changes up to this number are committed and due for delivery. */
  target: number;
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
  #links = new Map<number, Link>();

  constructor(services: SenderServices) {
    this.#services = services;
  }

  /** Returns whether the vgroup may lack some metadata change. */
  isBehind(vgroup: VgroupState): boolean {
    const link = this.#links.get(vgroup.vgId);
    const { isNumbered, trimmed } = vgroup.changes;
    return !isNumbered || (link?.confirmed ?? trimmed) < lastChangeOf(vgroup);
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
    for (const vgroup of changed) if (!before.has(vgroup)) this.#linkOf(vgroup).isNew = true;
    const marks = marksOf(changed);
    await decided;
    if (!sdb.isLeader) return []; // The next leader sends the commands and changes.
    const sent = commands.map((command) =>
      sendCommand(this.#services, command).then(nothing, (error: unknown) => error),
    );
    return failuresOf([...sent, ...marks.map((mark) => this.#deliver(mark, resolvesOnSend))]);
  }

  /**
   * Waits until these vgroups have all changes so far, and returns the errors of those that cannot
   * get them yet.
   */
  async catchUp(vgroups: readonly VgroupState[]): Promise<readonly unknown[]> {
    const marks = marksOf(vgroups.filter((vgroup) => this.isBehind(vgroup)));
    if (marks.length === 0) return [];
    await this.#services.sdb.settled();
    return failuresOf(marks.map((mark) => this.#deliver(mark, false)));
  }

  /**
   * Retries every vgroup that may lack changes or whose position is in doubt, unless a delivery to
   * it is in progress.
   */
  async retry(): Promise<void> {
    const { sdb } = this.#services;
    for (const vgId of this.#links.keys())
      if (sdb.state.vgroups.find(vgId) === undefined) this.#links.delete(vgId);
    const due = this.#vgroups().filter((vgroup) => {
      const link = this.#links.get(vgroup.vgId);
      return link?.isRunning !== true && (this.isBehind(vgroup) || link?.isInDoubt === true);
    });
    if (due.length === 0) return;
    const marks = marksOf(due);
    await sdb.settled();
    await Promise.all(marks.map((mark) => this.#deliver(mark, false)));
  }

  /**
   * Called with the number of the last change that a vgroup's leader reports. An unexpected number
   * makes the next retry query the position, because the vnode may have lost changes with its disk.
   */
  noteReport(vgId: number, lastChange: number): void {
    const vgroup = this.#services.sdb.state.vgroups.find(vgId)?.vgroup;
    if (vgroup === undefined || this.isBehind(vgroup) || lastChange === lastChangeOf(vgroup))
      return;
    this.#linkOf(vgroup).isInDoubt = true;
  }

  /**
   * Returns the records that remove confirmed changes from the queues, or undefined while any queue
   * awaits renumbering, as after a takeover or an upgrade from release 0.1.0.
   */
  trims(): SdbRecord[] | undefined {
    const { state } = this.#services.sdb;
    if (this.#vgroups().some(({ changes }) => !changes.isNumbered)) return undefined;
    return [...this.#links].flatMap(([vgId, { confirmed }]): SdbRecord[] => {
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
    for (const link of this.#links.values()) settle(link, () => true, undefined);
    this.#links = new Map();
  }

  #vgroups(): VgroupState[] {
    return [...this.#services.sdb.state.dbs.values()].flatMap(({ vgroups }) => vgroups);
  }

  #linkOf({ vgId, changes }: VgroupState): Link {
    let link = this.#links.get(vgId);
    if (link === undefined) {
      const flags = { isInDoubt: true, isDiverged: false, isNew: false, isRunning: false };
      link = { ...flags, confirmed: changes.trimmed, target: 0, waiters: [], failure: undefined };
      this.#links.set(vgId, link);
    }
    return link;
  }

  /**
   * Resolves with undefined once the vgroup has the changes up to `number`, or with the error if it
   * cannot get them yet.
   */
  #deliver({ vgId, number }: Mark, resolvesOnSend: boolean): Promise<unknown> {
    const vgroup = this.#services.sdb.state.vgroups.find(vgId)?.vgroup;
    if (vgroup === undefined) return Promise.resolve();
    const link = this.#linkOf(vgroup);
    link.target = Math.max(link.target, number);
    return new Promise((resolve) => {
      link.waiters.push({
        number,
        resolvesOnSend: resolvesOnSend && vgroup.hasBegun,
        settle: resolve,
      });
      if (link.isRunning) return;
      link.isRunning = true;
      // Statements whose records were synced together share a message.
      queueMicrotask(() => void this.#run(vgId, link));
    });
  }

  async #run(vgId: number, link: Link): Promise<void> {
    let refusals = 0;
    while (link.waiters.length > 0) {
      try {
        await this.#step(vgId, link);
        refusals = 0;
        link.failure = undefined;
        settle(link, ({ number }) => number <= link.confirmed, undefined);
      } catch (error) {
        link.isInDoubt = true;
        const code = error instanceof TaosError ? error.code : undefined;
        link.isDiverged ||= code === ErrorCode.TDB_INVALID_TABLE_ID;
        const isRefused =
          code === ErrorCode.TDB_INVALID_ACTION || code === ErrorCode.TDB_INVALID_TABLE_ID;
        if (!isRefused || ++refusals === MAX_REFUSALS) this.#fail(vgId, link, error);
      }
    }
    link.isRunning = false;
  }

  #fail(vgId: number, link: Link, error: unknown): void {
    const { sdb, logger } = this.#services;
    // A vgroup that was dropped meanwhile needs nothing.
    if (sdb.state.vgroups.find(vgId) === undefined) return settle(link, () => true, undefined);
    const reason = errorMessageOf(error);
    if (reason !== link.failure && this.#links.get(vgId) === link)
      logger.warn('MND', `vgId:${vgId} will get its schema changes later: ${reason}`);
    link.failure = reason;
    settle(link, () => true, error);
  }

  /**
   * Returns the vgroup's current metadata. Throws if it was dropped or this mnode's leadership has
   * ended.
   */
  #placeOf(vgId: number, link: Link): VgroupPlace {
    const place = this.#services.sdb.state.vgroups.find(vgId);
    if (place !== undefined && this.#links.get(vgId) === link) return place;
    throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
  }

  /** Sends at most one batch of changes. */
  async #step(vgId: number, link: Link): Promise<void> {
    const services = this.#services;
    const place = this.#placeOf(vgId, link);
    if (!place.vgroup.changes.isNumbered) return this.#renumber(vgId, link, 0);
    // A vgroup that has accepted a change is never created again: an empty vnode in place of a lost
    // one would return empty results.
    if (!place.vgroup.hasBegun && (link.isNew || place.vgroup.replicas.length === 1))
      await sendCommand(services, { kind: 'create', config: services.configOf(place) });
    link.isNew = false;
    if (!link.isInDoubt && link.target <= link.confirmed) return;
    const unavailability = services.unavailability(place);
    if (unavailability !== undefined) throw unavailability;
    const after = link.isInDoubt
      ? (await services.vnodes.catalog({ vgId: vgId as VgId, withTables: false })).lastChange
      : link.confirmed;
    const { vgroup } = this.#placeOf(vgId, link);
    if (after > lastChangeOf(vgroup)) return this.#renumber(vgId, link, after);
    link.confirmed = Math.min(link.confirmed, after);
    if (after < vgroup.changes.trimmed || link.isDiverged) return this.#resync(vgId, link);
    link.isInDoubt = false;
    // If the vnode is beyond `confirmed`, its last changes may not be synced yet. A message is then
    // sent even if it is empty, because the response confirms that they are.
    if (after === link.confirmed && after >= link.target && vgroup.hasBegun) return;
    const payloads = nextMessage(vgroup, after, link.target);
    await this.#send(vgId, link, { after, last: after + payloads.length }, payloads);
  }

  async #send(
    vgId: number,
    link: Link,
    { after, last }: { readonly after: number; readonly last: number },
    payloads: readonly Uint8Array[],
  ): Promise<void> {
    const head = encodeChanges([{ kind: 'sequence', after, last }]);
    const written = this.#services.vnodes.write(
      vgId as VgId,
      'change',
      joinChanges([head, ...payloads]),
    );
    settle(link, ({ number, resolvesOnSend }) => resolvesOnSend && number <= last, undefined);
    await written;
    await this.#services.noteBegun(vgId);
    link.confirmed = last;
    link.isInDoubt = false;
  }

  /** Renumbers the queue above any number that a vnode has, which forces a resync of the vgroup. */
  async #renumber(vgId: number, link: Link, above: number): Promise<void> {
    const { sdb } = this.#services;
    const { db, vgroup } = this.#placeOf(vgId, link);
    const trimmed = Math.max(above, lastChangeOf(vgroup), sdb.epoch * NUMBERS_PER_EPOCH) + 1;
    // The empty change keeps the queue ahead of the vnode until the resync is done, so that later
    // leaders also see that one is needed.
    const payloads = [
      ...undeliveredChildTables(db, vgroup),
      ...vgroup.changes.payloads,
      encodeChanges([]),
    ];
    await sdb.propose([{ kind: 'setChanges', db: db.name, vgId, trimmed, payloads }]);
    link.confirmed = -1;
    link.isInDoubt = true;
    link.target = Math.max(link.target, trimmed + payloads.length);
  }

  async #resync(vgId: number, link: Link): Promise<void> {
    const { sdb, vnodes, logger } = this.#services;
    const found = await vnodes.catalog({ vgId: vgId as VgId, withTables: true });
    const place = this.#placeOf(vgId, link);
    const { changes, dropped, untagged } = planResync(sdb.state, place, found);
    const last = lastChangeOf(place.vgroup);
    await sdb.settled();
    await this.#send(vgId, link, { after: found.lastChange, last }, [encodeChanges(changes)]);
    link.isDiverged = false;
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
interface Mark {
  readonly vgId: number;
  readonly number: number;
}

function marksOf(vgroups: readonly VgroupState[]): Mark[] {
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

function settle(link: Link, isDone: (waiter: Waiter) => boolean, failure: unknown): void {
  const done = link.waiters.filter(isDone);
  link.waiters = link.waiters.filter((waiter) => !isDone(waiter));
  for (const waiter of done) waiter.settle(failure);
}

const nothing = (): undefined => undefined;

async function failuresOf(results: readonly Promise<unknown>[]): Promise<unknown[]> {
  return (await Promise.all(results)).filter((failure) => failure !== undefined);
}
