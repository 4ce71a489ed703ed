/** Reads one vgroup's feed, a few batches ahead of its client if memory allows. */
import { batchBytes, type Account, type Claim, type VgId } from '@tdnode/common';
import {
  OLDEST_OFFSET,
  type FeedHead,
  type FeedPosition,
  type FeedRequest,
  type FeedSplit,
  type ResponseStream,
} from '@tdnode/contracts';
import type { SelectEnvironment } from '../select/select.ts';
import { isTransient, openResponse, positionIn, rowsLost } from './feed-requests.ts';
import type { FeedSource } from './feed-source.ts';
import type { FeedRows } from './feed-types.ts';
import { Waker } from './waker.ts';

/**
 * The maximum number of queued batches. The vnode sends a few more, as far as the stream's flow
 * control allows.
 */
const QUEUED_MAX = 2;
/** How long a vnode holds a read that has no rows yet, ms. */
const LONG_POLL_MS = 8000;
const RETRY_MS = 200;
/** The pause after an error that is reported to the consumer. */
const ERROR_RETRY_MS = 2000;
/**
 * Recovery is given up after this many copies in a row that added no older records to the leader's
 * WAL.
 */
const FUTILE_COPIES_MAX = 5;
/** What the account must be able to hold before the rows of a response are read. */
const RESPONSE_BYTES = 1024 * 1024;

/** The parts of the topic reader that a vgroup reader uses. */
export interface VgroupHost {
  readonly environment: Pick<SelectEnvironment, 'mnode' | 'vnodes' | 'clock'>;
  readonly account: Account;
  readonly source: FeedSource;
  splitsOf(vgId: number): readonly FeedSplit[];
  /** Plans the source again; throws TaosError. */
  replan(): Promise<void>;
  /** Makes its readers `reread` if the permitted tables have changed; throws TaosError. */
  followRights(): Promise<void>;
  /** Called when rows or an error are ready, or the position has advanced. */
  onChange(): void;
}

/** Rows, with the offset of their response. */
export interface OffsetRows {
  readonly rows: FeedRows;
  readonly offset: number;
}

interface Queued {
  readonly rows: FeedRows;
  /** Where the response that these rows came in began. */
  readonly start: FeedPosition;
  /** The offset after the response that these rows came in. */
  readonly next: number;
  /**
   * The reader's position once these rows are taken. It stays at `start` until the last rows of a
   * response, because a read cannot resume within one.
   */
  after: FeedPosition;
  /**
   * Whether these are the first rows of a response that was read ahead, while no poll was waiting
   * for it. `giveBack` may drop such rows.
   */
  readonly isSpare: boolean;
}

/** Reads one vgroup's feed from construction until `close`. To seek, create a new reader. */
export class VgroupReader {
  readonly vgId: number;
  /** All rows before it have been taken. */
  position: FeedPosition;
  /** The position from which the rows that were taken last are delivered again. */
  takenFrom: FeedPosition;
  /**
   * An exclusive upper bound of the offsets of the rows that have been taken. A committed offset
   * below it may have unprocessed rows after it, so it is never advanced automatically as idle.
   */
  takenEnd = 0;
  /** The non-transient error of the last read, if any. The reader keeps retrying. */
  error: unknown;
  readonly #host: VgroupHost;
  readonly #queue: Queued[] = [];
  readonly #waker: Waker;
  #next: FeedPosition;
  #stream: ResponseStream | undefined;
  #isClosed = false;
  /** The memory of the queued rows. */
  readonly #memory: Claim;
  /** Whether a poll has found no rows since the last were queued. */
  #isWanted = false;
  #awaitsDemand = false;
  /**
   * `first` is where the leader's WAL began when it last lacked this reader's position. `times`
   * counts how often in a row that has happened with the same `first`.
   */
  #lacking = { first: 0, times: 0 };

  constructor(host: VgroupHost, vgId: number, position: FeedPosition) {
    this.#host = host;
    this.#waker = new Waker(host.environment.clock);
    this.vgId = vgId;
    this.#memory = host.account.forcedClaim();
    this.position = this.takenFrom = this.#next = position;
    void this.#run();
  }

  get hasRows(): boolean {
    return this.#queue.length > 0;
  }

  /** The next rows, if there are any. */
  take(): OffsetRows | undefined {
    const queued = this.#queue.shift();
    if (queued === undefined) return undefined;
    this.position = queued.after;
    this.takenFrom = queued.start;
    this.takenEnd = queued.next;
    this.#memory.set(this.#memory.bytes - batchBytes(queued.rows.batch));
    if (this.#stream !== undefined) this.#waker.wake();
    return { rows: queued.rows, offset: queued.start.offset };
  }

  /** Records that a poll has found no rows here. */
  want(): void {
    this.#isWanted = true;
    if (this.#awaitsDemand) this.#waker.wake();
  }

  /** If memory is short, drops the rows that were read ahead. They are read again on demand. */
  giveBack(): void {
    if (this.#queue[0]?.isSpare === true && !this.#host.account.hasSpareMemory) this.reread();
  }

  /** Drops the rows that have not been taken, and reads them again. */
  reread(): void {
    this.#next = this.position;
    this.#discard();
  }

  close(): void {
    this.#isClosed = true;
    this.#discard();
  }

  /** Drops the queue and the response that is being read. */
  #discard(): void {
    this.#queue.length = 0;
    this.#memory.set(0);
    this.#stream?.cancel();
    this.#stream = undefined;
    this.#waker.wake();
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      this.#awaitsDemand = !this.#isWanted && !this.#host.account.hasSpareMemory;
      if (this.#awaitsDemand) {
        await this.#waker.wait(ERROR_RETRY_MS);
        continue;
      }
      let pauseMs = 0;
      try {
        pauseMs = await this.#readOnce();
        this.error = undefined;
      } catch (error) {
        const isHidden = isTransient(error);
        pauseMs = isHidden ? RETRY_MS : ERROR_RETRY_MS;
        if (!isHidden) this.error = error;
        this.#host.onChange();
      } finally {
        this.#stream?.cancel();
        this.#stream = undefined;
      }
      if (pauseMs > 0 && !this.#isClosed) await this.#waker.wait(pauseMs);
    }
  }

  /**
   * Sends one request and returns how long to pause. An interrupted response is read again from its
   * beginning.
   */
  async #readOnce(): Promise<number> {
    const host = this.#host;
    const { source } = host;
    const { offset, history } = this.#next;
    const request: FeedRequest = {
      vgId: this.vgId as VgId,
      selection: source.selection,
      ...source.options,
      from: offset,
      ...(history === undefined ? {} : { history }),
      waitMs: LONG_POLL_MS,
      splits: host.splitsOf(this.vgId),
      owner: host.account.owner,
    };
    const stream = (this.#stream = host.environment.vnodes.feed(request));
    const { head, rest } = await openResponse(stream);
    if (head.status === 'ok') {
      this.#lacking.times = 0;
      // The user may have got a new grant since the request was sent. Accepting the response would
      // then skip the rows that the grant permits, so check the rights first.
      if (head.next > request.from) await host.followRights();
      if (this.#stream !== stream) return 0;
      const reserve = host.account.claim();
      try {
        if (head.next > request.from) await reserve.wait(RESPONSE_BYTES);
        await this.#queueRows(source.rowsOf(rest, head), head, stream);
      } finally {
        reserve.set(0);
      }
      return 0;
    }
    if (head.status === 'missing') await this.#recover(head);
    else if (source === host.source) await host.replan();
    return head.status === 'outdated' &&
      source.table?.schema.version !== host.source.table?.schema.version
      ? 0
      : RETRY_MS;
  }

  /**
   * Queues a response's batches. Only the last one advances the position, and it is known only when
   * the response ends, so each batch is queued when the next arrives.
   */
  async #queueRows(
    all: AsyncIterable<FeedRows>,
    head: FeedHead,
    stream: ResponseStream,
  ): Promise<void> {
    const { begin, next } = head;
    const start = this.#next.offset === OLDEST_OFFSET ? { offset: begin } : this.#next;
    let isSpare = !this.#isWanted;
    let last: FeedRows | undefined;
    for await (const rows of all) {
      if (last !== undefined && this.#stream === stream) {
        await this.#push({ rows: last, start, next, after: start, isSpare });
        isSpare = false;
      }
      if (this.#stream !== stream) return;
      last = rows;
    }
    if (this.#stream !== stream) return;
    const after = (this.#next = positionIn(head));
    const newest = this.#queue.at(-1);
    if (last !== undefined) return this.#push({ rows: last, start, next, after, isSpare });
    if (newest === undefined) this.position = after;
    else newest.after = after;
    this.#host.onChange();
  }

  async #push(queued: Queued): Promise<void> {
    this.#queue.push(queued);
    this.#memory.set(this.#memory.bytes + batchBytes(queued.rows.batch));
    this.#isWanted = false;
    this.#host.onChange();
    while (this.#queue.length >= QUEUED_MAX) await this.#waker.wait(Infinity);
  }

  /**
   * Handles a position that the vgroup's leader cannot serve. If the leader started from a snapshot,
   * another replica may still have the records, so the mnode is asked to copy them. Throws
   * `rowsLost` if they cannot be recovered.
   */
  async #recover({ begin, end, first, cause }: FeedHead): Promise<void> {
    const { vgId } = this;
    if (cause?.kind === 'abandoned')
      throw rowsLost(
        `offset ${this.#next.offset} of vgroup ${vgId} is from a history that was abandoned by a repair, a takeover or a restored data folder; the WAL now has other records, at offsets ${begin} to ${end}`,
      );
    const { offset } = cause ?? this.#next;
    const mayBeElsewhere = offset < first && (begin === first || cause !== undefined);
    const times = first === this.#lacking.first ? this.#lacking.times + 1 : 1;
    this.#lacking = { first, times };
    const isElsewhere =
      mayBeElsewhere && (await this.#host.environment.mnode.feed.recover({ vgId, offset }));
    // Limit the retries: a leader that has given up WAL in a shortage of space does not take it
    // back, however often it is copied.
    if (isElsewhere && times <= FUTILE_COPIES_MAX) return;
    const undrop = cause ? `table ${cause.name} was undropped, and its unread rows from ` : '';
    const holder = isElsewhere ? 'the leader' : 'the online replicas';
    const where = mayBeElsewhere ? ` of ${holder}` : '';
    throw rowsLost(
      `${undrop}offset ${offset} of vgroup ${vgId} ${cause ? 'are' : 'is'} outside the retained WAL${where}, which has offsets ${begin} to ${end}`,
    );
  }
}
