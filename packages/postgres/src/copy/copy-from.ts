/** `copy … from stdin`: the records are converted like the values of an INSERT, and written in batches. */
import {
  BATCH_BYTES,
  assert,
  postgresTypeOf,
  systemClock,
  type Claim,
  type Column,
  type StopSignal,
  type TagValue,
} from '@tdnode/common';
import { RepeatedTimes, TABLES_PER_WRITE, type WriteTarget } from '@tdnode/coordinator';
import type { ColumnInput } from '../insert/column-input.ts';
import { NULL } from '../insert/input-forms.ts';
import { refuseDifferingRows } from '../insert/repeated-rows.ts';
import { RowBuilder, VALUE_BYTES, inputZoneOf } from '../insert/row-builder.ts';
import { inSlices, reworded } from '../insert/steps.ts';
import { Targets, columnsOf } from '../insert/target.ts';
import { SqlState } from '../wire/errors.ts';
import type { CopyIn, StatementHost } from '../statements/statement.ts';
import { decodeParameter } from '../types/parameters.ts';
import { BinaryReader } from './binary-reader.ts';
import type { CopyFormat } from './format.ts';
import type { CopyFrom } from './parse-copy.ts';
import type { RecordReader } from './record-reader.ts';
import { TextReader } from './text-reader.ts';

/** The data that is read between two checks of the time slice and the memory. */
const PIECE_BYTES = 32 * 1024;
/** The memory at which a batch is written. */
const FULL_BYTES = 4 * BATCH_BYTES;

/** Checks the table and its columns, before the client sends any data. Throws TaosError. */
export async function copyFrom(
  { table, columns: listed, format }: CopyFrom,
  host: StatementHost,
  signal: StopSignal,
): Promise<CopyIn> {
  const target = await Targets.current(table, host);
  const columns = columnsOf(target, listed);
  const loader = new Loader(target, columns, format, host, signal);
  return {
    kind: 'copyIn',
    columnCount: columns.length,
    format: format.name === 'binary' ? 'binary' : 'text',
    consume: (data) => loader.load(data),
  };
}

/** One execution. Batches are written in order, so the rows that are stored are the first ones. */
class Loader {
  readonly #host: StatementHost;
  readonly #signal: StopSignal;
  readonly #timeColumn: string;
  readonly #times = new RepeatedTimes();
  readonly #isBinary: boolean;
  readonly #reader: RecordReader;
  readonly #readerMemory: Claim;
  readonly #batchMemory: Claim;
  readonly #batchRows: number;
  readonly #newBatch: () => RowBuilder;
  #batch: RowBuilder;
  /** The line of the batch's first row. */
  #firstLine = 0;
  #storedRows = 0;
  #isWriting = false;
  /** The first warning that the write of a batch has returned. */
  #warning: string | undefined;

  constructor(
    target: WriteTarget,
    columns: readonly Column[],
    format: CopyFormat,
    host: StatementHost,
    signal: StopSignal,
  ) {
    const zone = inputZoneOf(host.context(signal));
    const names = columns.map(({ name }) => name);
    this.#host = host;
    this.#signal = signal;
    this.#timeColumn = target.schema.columns[0]!.name;
    this.#isBinary = format.name === 'binary';
    this.#readerMemory = host.account.claim();
    this.#batchMemory = host.account.claim();
    this.#reader =
      format.name === 'binary'
        ? new BinaryReader(names, this.#readerMemory)
        : new TextReader(format, names, this.#readerMemory);
    // Each row may create a table.
    this.#batchRows = Math.min(
      TABLES_PER_WRITE,
      Math.ceil(BATCH_BYTES / VALUE_BYTES / columns.length),
    );
    this.#newBatch = () =>
      new RowBuilder(target, columns, this.#batchRows, { zone, nowMs: systemClock.now() });
    this.#batch = this.#newBatch();
  }

  async load(data: AsyncIterable<Uint8Array>): Promise<number> {
    const { account } = this.#host;
    try {
      for await (const chunk of data)
        for (let at = 0; at < chunk.length; at += PIECE_BYTES) {
          this.#batchMemory.set(this.#batch.byteSize);
          this.#reader.push(
            chunk.length > PIECE_BYTES ? chunk.subarray(at, at + PIECE_BYTES) : chunk,
          );
          while (this.#fillBatch()) await this.#writeBatch();
          if (account.isDue()) await account.pause();
          this.#signal.throwIfAborted();
        }
      this.#reader.end();
      while (this.#fillBatch() || this.#batch.rows > 0) await this.#writeBatch();
      if (this.#warning !== undefined) this.#host.warn(SqlState.warning, this.#warning);
      return this.#storedRows;
    } catch (error) {
      throw reworded(error, (message) => `${message}; ${this.#progress()}`);
    } finally {
      this.#readerMemory.set(0);
      this.#batchMemory.set(0);
    }
  }

  /** Converts complete records. Returns whether the batch is full. */
  #fillBatch(): boolean {
    const reader = this.#reader;
    const batch = this.#batch;
    const { inputs } = batch;
    try {
      while (reader.next()) {
        if (batch.rows === 0) this.#firstLine = reader.line;
        for (let i = 0; i < inputs.length; i++) batch.append(i, this.#valueOf(i, inputs[i]!));
        if (batch.rows === this.#batchRows || batch.byteSize >= FULL_BYTES) return true;
      }
      return false;
    } catch (error) {
      throw reworded(error, (message) => `line ${reader.line}: ${message}`);
    }
  }

  #valueOf(field: number, input: ColumnInput): TagValue {
    const { bytes, starts, ends } = this.#reader;
    const from = starts[field]!;
    if (from < 0) return input.ofConstant(NULL);
    if (!this.#isBinary) return input.ofBytes(bytes, from, ends[field]!);
    const text = decodedText(bytes.subarray(from, ends[field]), input.column);
    return input.ofConstant({ form: 'string', text });
  }

  async #writeBatch(): Promise<void> {
    const { service, account } = this.#host;
    const signal = this.#signal;
    const set = await inSlices(this.#batch.finish(), account, signal);
    refuseDifferingRows(this.#times.add(set, this.#timeColumn));
    this.#isWriting = true;
    const written = await service.writeRows(
      { sets: [set], isPartial: false },
      this.#host.context(signal),
    );
    this.#warning ??= written.warning;
    this.#isWriting = false;
    this.#storedRows += written.rows;
    this.#batch = this.#newBatch();
  }

  #progress(): string {
    const stored =
      this.#storedRows === 0
        ? 'no rows were stored'
        : `the first ${this.#storedRows} rows stay stored`;
    return this.#isWriting
      ? `${stored} before the failed write of ${this.#batch.rows} row(s) from line ${this.#firstLine}`
      : stored;
  }
}

/** A value in the binary format of the column's type, as text. */
function decodedText(bytes: Buffer, { name, type }: Column): string {
  try {
    const value = decodeParameter(postgresTypeOf(type).oid, 'binary', bytes);
    assert('text' in value, 'no column is an array');
    return value.text;
  } catch (error) {
    throw reworded(error, (message) => `column "${name}": ${message}`);
  }
}
