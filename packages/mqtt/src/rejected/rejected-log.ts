import { cutText, type Clock } from '@tdnode/common';
import type { SourceState } from '@tdnode/contracts';
import type { Point } from '@tdnode/protocols';
import { build } from '@tdnode/sql';
import { PAYLOAD_BYTES_MAX, excerptOf, printable, type Message } from '../message.ts';
import type { Fault } from '../store/write-messages.ts';
import { partsOf, readParts, sizeOf, type KeptMessage } from './kept-message.ts';
import type { LogTables } from './log-tables.ts';

const TIME = build.column('ts');
const SIZE = build.column('size');
const NEWEST_FIRST = [build.order(TIME, 'desc')];

/** The listed messages that are not kept are cut to this many before they are twice as many. */
const SAMPLE_ROWS = 1000;
/** The size of a replay's batch. Each costs two deletes. */
const PAGE_BYTES = 512 * 1024;
/** The tally is written again after this long, so that it outlasts the messages that expire. */
const RENEW_US = 86_400e6;

/** A rejected message, or a loss of unknown messages. */
export interface Rejection extends Fault {
  readonly message: Message | undefined;
}

/** What a source's tables hold. */
export interface Tally {
  /** The rejected messages that were neither replayed nor discarded. Those that are not kept are lost. */
  readonly unresolved: number;
  readonly kept: number;
  readonly keptBytes: number;
  /** The time of the last row of `kept`, and that of the last tally. */
  readonly keptUs: number;
  readonly savedUs: number;
  /** The last order that was carried out. */
  readonly orderId: number;
}

/** The oldest kept messages, and the times of their rows. */
export interface Page {
  readonly messages: readonly KeptMessage[];
  readonly fromUs: number;
  readonly throughUs: number;
}

/** A change that can be repeated after a failure, without being made twice. */
type Step = () => Promise<void>;

/** The rejected messages of one source, which only its run changes. Methods and steps throw TaosError. */
export class RejectedLog {
  /** Undefined until it is read. */
  tally: Tally | undefined;
  /** As it was first read. An order applies to these messages, and to no later ones. */
  initial: Tally | undefined;
  readonly #tables: LogTables;
  readonly #clock: Clock;
  readonly #roomBytes: number;
  #lastUs = 0;
  /** Since the tables were last cut, which an earlier run may not have done. */
  #addedRows = SAMPLE_ROWS;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(tables: LogTables, clock: Clock, roomBytes: number) {
    this.#tables = tables;
    this.#clock = clock;
    this.#roomBytes = roomBytes;
  }

  /** Reads the tally, to notice what has expired or was deleted. */
  refresh(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.tally?.unresolved === 0) return;
      const tally = await this.#read();
      if (tally.unresolved > 0 && this.#clock.now() * 1000 - tally.savedUs > RENEW_US)
        await this.#save(tally);
    });
  }

  /** Stores rejections. With `replayed`, they take the place of that page. */
  add(rejections: readonly Rejection[], replayed?: Page): Step {
    let plan: { points: Point[]; tally: Tally } | undefined;
    return () =>
      this.#inTurn(async () => {
        if (this.tally === undefined || !(await this.#tables.exists('rejected')))
          await this.#read();
        if (plan === undefined && this.#addedRows + rejections.length > SAMPLE_ROWS)
          await this.#cut();
        plan ??= this.#plan(rejections, replayed);
        // In this order, a crash loses no message and counts none as lost.
        if (plan.points.length > 0) await this.#tables.write(plan.points);
        await this.#save(plan.tally);
        if (replayed !== undefined) await this.#delete(replayed.fromUs, replayed.throughUs);
      });
  }

  /** The next of the initial messages; undefined after the last. */
  async nextPage(): Promise<Page | undefined> {
    const texts: string[] = [];
    let [fromUs, throughUs, bytes] = [0, 0, 0];
    const rows = this.#tables.select([TIME, SIZE, build.column('part')], 'kept', {
      where: build.binary(TIME, '<=', build.integer(this.initial!.keptUs)),
      orderBy: [build.order(TIME, 'asc')],
    });
    for await (const [time, size, part] of rows) {
      if (size !== null && bytes >= PAGE_BYTES) break;
      // Only the first part of a message has a size.
      const earlier = size === null ? (texts.pop() ?? '') : '';
      texts.push(earlier + String(part));
      bytes += Number(size);
      throughUs = Number(time);
      fromUs ||= throughUs;
    }
    if (texts.length === 0) return undefined;
    // An incomplete message stays unresolved, and so counts as lost.
    return { messages: texts.flatMap((text) => readParts(text) ?? []), fromUs, throughUs };
  }

  /** Records that an order is carried out, after forgetting the initial messages if it says so. */
  finish(order: NonNullable<SourceState['order']>): Step {
    const initial = this.initial!;
    const discards = order.action === 'discard';
    const unresolved = this.tally!.unresolved - (discards ? initial.unresolved : 0);
    return () =>
      this.#inTurn(async () => {
        if (discards) await this.#delete(0, Math.max(initial.keptUs, initial.savedUs));
        await this.#save({ ...this.tally!, unresolved, orderId: order.id });
        await this.#read();
      });
  }

  #plan(
    rejections: readonly Rejection[],
    replayed: Page | undefined,
  ): { points: Point[]; tally: Tally } {
    const tally = { ...this.tally! };
    const points: Point[] = [];
    for (const { message } of replayed?.messages ?? []) {
      tally.unresolved--;
      tally.kept--;
      tally.keptBytes -= sizeOf(message);
    }
    // What was kept stays kept, even if the room has been reduced since.
    const roomBytes = replayed === undefined ? this.#roomBytes : Infinity;
    for (const [i, rejection] of rejections.entries()) {
      const { message, marks } = rejection;
      const timeUs = this.#nextUs(replayed === undefined ? message?.receivedMs : undefined);
      const isKept =
        message !== undefined && isWhole(message) && tally.keptBytes + sizeOf(message) <= roomBytes;
      if (isKept || rejections.length - i <= SAMPLE_ROWS)
        points.push(this.#listed(rejection, timeUs));
      if (message !== undefined) tally.unresolved++;
      if (!isKept) continue;
      const size = sizeOf(message);
      for (const [nth, part] of partsOf({ message, marks }).entries()) {
        this.#lastUs = timeUs + nth;
        points.push(
          this.#tables.point('kept', this.#lastUs, { size: nth === 0 ? size : null, part }),
        );
      }
      tally.kept++;
      tally.keptBytes += size;
      tally.keptUs = this.#lastUs;
    }
    this.#addedRows += rejections.length;
    return { points, tally };
  }

  #listed({ message, reason }: Rejection, timeUs: number): Point {
    return this.#tables.point('rejected', timeUs, {
      mqtt_topic: message === undefined ? null : printable(cutText(message.topic, 1024)),
      payload: message === undefined ? null : excerptOf(message),
      bytes: message?.bytes ?? null,
      reason: printable(reason),
    });
  }

  async #read(): Promise<Tally> {
    const tables = this.#tables;
    const [savedUs = 0, counted = 0, savedOrder = 0] = await tables.numbers(
      [TIME, build.column('unresolved'), build.column('order_id')],
      'tally',
      { orderBy: NEWEST_FIRST, limit: build.limit(1) },
    );
    const [kept = 0, keptBytes = 0, keptUs = 0] = await tables.numbers(
      [build.call('count', SIZE), build.call('sum', SIZE), build.call('last', TIME)],
      'kept',
    );
    // An order is not carried out again because its record has expired or was dropped.
    const orderId = this.tally?.orderId ?? savedOrder;
    this.#lastUs = Math.max(this.#lastUs, savedUs, keptUs);
    this.tally = { unresolved: Math.max(counted, kept), kept, keptBytes, keptUs, savedUs, orderId };
    this.initial ??= this.tally;
    return this.tally;
  }

  async #save(tally: Tally): Promise<void> {
    const savedUs = this.#nextUs();
    const fields = { unresolved: tally.unresolved, order_id: tally.orderId };
    await this.#tables.write([this.#tables.point('tally', savedUs, fields)]);
    this.tally = { ...tally, savedUs };
  }

  async #delete(fromUs: number, throughUs: number): Promise<void> {
    await this.#tables.delete('rejected', fromUs, throughUs);
    await this.#tables.delete('kept', fromUs, throughUs);
  }

  /** Bounds what the room does not: old tallies, and the list of the messages that found no room. */
  async #cut(): Promise<void> {
    const { keptUs, savedUs } = this.tally!;
    const [oldUs = 0] = await this.#tables.numbers([TIME], 'rejected', {
      orderBy: NEWEST_FIRST,
      limit: build.limit(1, SAMPLE_ROWS),
    });
    await this.#tables.delete('rejected', keptUs + 1, oldUs);
    await this.#tables.delete('tally', 0, savedUs - 1);
    this.#addedRows = 0;
  }

  #nextUs(ms = this.#clock.now()): number {
    this.#lastUs = Math.max(ms * 1000, this.#lastUs + 1);
    return this.#lastUs;
  }

  /** Keeps a refresh from reading half a change. */
  #inTurn(work: Step): Promise<void> {
    const done = this.#queue.then(work, work);
    this.#queue = done;
    return done;
  }
}

function isWhole({ payload, bytes }: Message): boolean {
  return bytes <= PAYLOAD_BYTES_MAX && payload.length === bytes;
}
