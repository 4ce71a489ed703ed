import { TaosError, backoffMs, errorMessageOf, type Account, type Clock } from '@tdnode/common';
import type { DbMeta, SourceState } from '@tdnode/contracts';
import type { CreateSource } from '@tdnode/sql';
import type { TransferRun } from '@tdnode/streams';
import { Decoder } from './decode/decoder.ts';
import type { Decoded } from './decode/row.ts';
import { printable, type Message } from './message.ts';
import type { LogTables } from './rejected/log-tables.ts';
import { RejectedLog, type Page, type Rejection } from './rejected/rejected-log.ts';
import { mergedMarks, missingRows } from './rejected/replay-rows.ts';
import type { SourceStatus } from './source-status.ts';
import { LEAD_MS_MAX, type LastTimes } from './store/arrival-times.ts';
import { RowPlacer } from './store/row-placer.ts';
import type { Target } from './store/target.ts';
import { writeMessages, type Outcome } from './store/write-messages.ts';

const RETRY = { firstMs: 100, maxMs: 2000 };
const DEFAULT_REJECTED_KIB = 64 * 1024;
/** Times of arrival that are further ahead of the clock are reported. */
const REPORTED_LEAD_MS = 1000;
const AHEAD =
  "times of arrival run ahead of the clock: more than 1000 rows per second and table need a time of their own, or a database with precision 'us'";

/** The parts of one run of a source. */
export interface RunParts {
  readonly run: TransferRun;
  readonly source: CreateSource;
  readonly state: SourceState;
  readonly status: SourceStatus;
  readonly target: Target;
  /** As it was when the run began. */
  readonly database: DbMeta;
  readonly tables: LogTables;
  readonly lastTimes: LastTimes;
  readonly account: Account;
  readonly clock: Clock;
}

/** Stores messages as rows or else as rejections, and replays those. Its writes are retried until `ended`. */
export class MessageStore {
  readonly #parts: RunParts;
  readonly #ended: AbortSignal;
  readonly #decoder: Decoder;
  readonly #placer: RowPlacer;
  readonly #log: RejectedLog;

  constructor(parts: RunParts, ended: AbortSignal) {
    const {
      source,
      state: { hasOldMapping },
      status,
      database,
      tables,
      account,
      clock,
    } = parts;
    const { precision } = database.options;
    this.#parts = parts;
    this.#ended = ended;
    this.#decoder = new Decoder(source, account, hasOldMapping);
    this.#placer = new RowPlacer({
      ...parts,
      hasOldMapping,
      precision,
      note: (text) => status.note(text),
    });
    this.#log = new RejectedLog(tables, clock, (source.rejectedKiB ?? DEFAULT_REJECTED_KIB) * 1024);
  }

  /** How far the last `replay rejected` or `discard rejected` is. */
  get orderState(): 'unknown' | 'due' | 'done' {
    const { order } = this.#parts.state;
    const { tally } = this.#log;
    if (order === undefined || order.id === tally?.orderId) return 'done';
    return tally === undefined ? 'unknown' : 'due';
  }

  /** Reads the counts of rejected messages. Valid messages do not need them, so it never throws. */
  async refresh(): Promise<void> {
    const { status } = this.#parts;
    try {
      await this.#log.refresh();
      status.setTally(this.#log.tally!);
    } catch (error) {
      status.setProblem('rejected', `cannot read mqtt_log: ${errorMessageOf(error)}`);
    }
  }

  /** Afterwards, the messages may be acknowledged. */
  async store(messages: readonly Message[]): Promise<void> {
    const { rows, faults } = await this.#decode(messages, (decoded) =>
      this.#write(messages, decoded, 'live'),
    );
    if (faults.size > 0)
      await this.reject(Array.from(faults, ([i, fault]) => ({ ...fault, message: messages[i] })));
    const bytes = messages.reduce((sum, message) => sum + message.bytes, 0);
    this.#parts.run.count({ messages: messages.length, rows, bytes, rejected: faults.size });
  }

  /** Does one batch of the order that is due. */
  async advanceOrder(): Promise<void> {
    const order = this.#parts.state.order!;
    this.#ended.throwIfAborted();
    const page =
      order.action === 'replay' ? await this.#retry(() => this.#log.nextPage()) : undefined;
    if (page !== undefined) return this.#replay(page);
    await this.#retry(this.#log.finish(order));
    const { initial, tally } = this.#log;
    this.#parts.status.setTally(tally!);
    // Otherwise the last error would go on asking for a replay.
    if (initial!.unresolved > 0 && tally!.unresolved === 0)
      this.#parts.status.note(`messages were rejected, and are all ${order.action}ed`);
  }

  async reject(rejections: readonly Rejection[], replayed?: Page): Promise<void> {
    const { run, status } = this.#parts;
    const last = rejections.at(-1);
    // The server's log takes the first of several errors, and `show sources` the last. Both need the reason.
    if (last !== undefined) run.noteError(describeRejection(last));
    await this.#retry(this.#log.add(rejections, replayed));
    status.setTally(this.#log.tally!);
    if (last !== undefined) run.noteError(describeRejection(last));
  }

  async #replay(page: Page): Promise<void> {
    const messages = page.messages.map(({ message }) => message);
    await this.#decode(messages, async (decoded) => {
      const missing = page.messages.map(({ marks }, i) => missingRows(decoded[i]!, marks));
      const { rows, faults } = await this.#write(messages, missing, 'replayed');
      const rejections = Array.from(faults, ([i, { reason, marks }]) => ({
        message: messages[i],
        reason,
        marks: mergedMarks(decoded[i]!, page.messages[i]!.marks, marks),
      }));
      await this.reject(rejections, page);
      this.#parts.run.count({ rows });
    });
  }

  /** Only the wait for memory is repeated here: `use` repeats its own steps until the run ends. */
  #decode<T>(messages: readonly Message[], use: (decoded: Decoded[]) => Promise<T>): Promise<T> {
    return this.#retry(() => this.#decoder.decode(messages, use));
  }

  async #write(
    messages: readonly Message[],
    decoded: readonly Decoded[],
    origin: 'live' | 'replayed',
  ): Promise<Outcome> {
    const { run, status, state, target, clock } = this.#parts;
    const latestMs = await this.#retry(() => this.#placer.place(messages, decoded, origin));
    const leadMs = latestMs - clock.now();
    if (leadMs > REPORTED_LEAD_MS) run.noteError(AHEAD);
    if (leadMs > LEAD_MS_MAX) {
      status.setProblem('write', AHEAD);
      await clock.sleep(leadMs - LEAD_MS_MAX, this.#ended);
      this.#ended.throwIfAborted();
      status.setProblem('write', undefined);
    }
    const outcome = await this.#retry(async () => {
      await this.#checkDatabase();
      return writeMessages(target, decoded, {
        isDryRun: false,
        hasOldMapping: state.hasOldMapping,
      });
    });
    for (const sibling of new Set(outcome.siblings.values()))
      status.note(`values of another type than their field's are stored in the column ${sibling}`);
    return outcome;
  }

  /** A run outlasts its dropped database by a moment, and must not write to a new one of that name. */
  async #checkDatabase(): Promise<void> {
    const { data, db, user } = this.#parts.target;
    const { created } = await data.catalog(user).requireDatabase(db);
    if (created !== this.#parts.database.created)
      throw new Error(`database ${db} was dropped and created again`);
  }

  /** Repeats a step that the server fails, for as long as its messages can be acknowledged. */
  async #retry<T>(step: () => Promise<T>): Promise<T> {
    for (let failures = 0; ;) {
      try {
        const result = await step();
        if (failures > 0) this.#parts.status.setProblem('write', undefined);
        return result;
      } catch (error) {
        if (!(error instanceof TaosError) || error === this.#ended.reason) throw error;
        this.#parts.status.setProblem(
          'write',
          `messages wait to be stored: ${errorMessageOf(error)}`,
        );
        await this.#parts.clock.sleep(backoffMs(RETRY, ++failures), this.#ended);
        this.#ended.throwIfAborted();
      }
    }
  }
}

function describeRejection({ message, reason }: Rejection): string {
  return message === undefined
    ? reason
    : printable(`rejected a message of ${message.topic}: ${reason}`);
}
