/** Sends rows as typed columns, one batch at a time while the next is collected. */
import { ErrorCode, type DuplicateRule, type SqlType } from '@tdnode/common';
import type { PlannedColumn } from '../plan/column-converters.ts';
import type { ImportJob, ImportPlan } from '../plan/import-plan.ts';
import {
  causeOf,
  errorCodeOf,
  type ImportOutcome,
  type ImportedRows,
} from '../plan/table-schema.ts';
import { NumberConverter } from '../values/number-converter.ts';
import { RowBatch, halvesOf, type BatchPart } from './row-batch.ts';
import { valueColumns, type Row } from './row-converter.ts';
import type { Tally } from './tally.ts';

/** Errors that one child table can cause, such as a name that another table has. Any other ends the import. */
const TABLE_ERRORS: ReadonlySet<unknown> = new Set([
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.TSC_INVALID_TABLE_ID_LENGTH,
]);

/** Keeps the order of each table's rows, so that the database's `update` option decides among repeated timestamps. */
export class BatchWriter {
  /** All rows up to this line are written or refused. */
  doneLine = 0;
  readonly #job: ImportJob;
  readonly #plan: ImportPlan;
  readonly #tally: Tally;
  readonly #rule: DuplicateRule | undefined;
  /** The timestamp comes first. */
  readonly #columns: readonly PlannedColumn[];
  readonly #tags: readonly PlannedColumn[];
  readonly #hasNames: boolean;
  #batch: RowBatch;
  /** The batch in flight; resolves with its failure, if any. */
  #sending: Promise<{ readonly error: unknown } | void> = Promise.resolve();

  constructor(job: ImportJob, plan: ImportPlan, tally: Tally) {
    this.#job = job;
    this.#plan = plan;
    this.#tally = tally;
    this.#rule = ruleOf(job.options.overwrite);
    this.#columns = [plan.columns.find(({ role }) => role === 'time')!, ...valueColumns(plan)];
    this.#tags = plan.columns.filter(({ role }) => role === 'tag');
    this.#hasNames = plan.columns.some(({ role }) => role === 'tbname');
    this.#batch = this.#newBatch();
  }

  /** Whether the batch must be flushed before the next row is added. */
  get isFull(): boolean {
    return this.#batch.isFull;
  }

  add(row: Row): void {
    this.#batch.add(row);
  }

  /** Waits for the previous batch, then sends this one. */
  async flush(): Promise<void> {
    await this.drain();
    const batch = this.#batch;
    if (batch.rows === 0) return;
    this.#batch = this.#newBatch();
    this.#sending = this.#send(batch).catch((error: unknown) => ({ error }));
  }

  /** Waits for the batch in flight; throws its error. */
  async drain(): Promise<void> {
    const failure = await this.#sending;
    if (failure !== undefined) throw failure.error;
  }

  #newBatch(): RowBatch {
    return new RowBatch(this.#columns.map(typeOf), this.#job.maxWriteBytes);
  }

  async #send(batch: RowBatch): Promise<void> {
    const refused = new Map<number, string>();
    await this.#write(batch, batch.whole(), refused);
    this.doneLine = batch.doneLine;
    // `refuse` throws when there are too many refusals, so it runs after the stored rows are
    // counted.
    for (const [row, reason] of [...refused].sort(([a], [b]) => a - b))
      this.#tally.refuse(batch.lines[row]!, reason);
  }

  /** Counts the rows that are stored, and adds the others to `refused`. */
  async #write(batch: RowBatch, part: BatchPart, refused: Map<number, string>): Promise<void> {
    const { tables, rows } = part;
    let outcome: ImportOutcome;
    try {
      outcome = await this.#job.database.write(this.#requestOf(batch, part));
    } catch (error) {
      if (!this.#hasChildren || !TABLE_ERRORS.has(errorCodeOf(error))) throw error;
      // The server checks the tables before it stores a row, so the valid ones can be sent again.
      if (tables.length > 1)
        for (const half of halvesOf(part)) await this.#write(batch, half, refused);
      else for (const row of rows) refused.set(row, causeOf(error));
      return;
    }
    for (const { reason, rows: positions } of outcome.refusals)
      for (const position of positions) refused.set(rows[position]!, reason);
    this.#accept(
      batch,
      refused.size === 0 ? rows : rows.filter((row) => !refused.has(row)),
      outcome,
    );
  }

  get #hasChildren(): boolean {
    return this.#hasNames || this.#tags.length > 0;
  }

  #requestOf(batch: RowBatch, { tables, rows }: BatchPart): ImportedRows {
    const { db, name: supertable } = this.#job.target;
    const columns = this.#columns.map((column) => ({ name: column.name, type: typeOf(column) }));
    const vectors = columns.map(({ type }, i) => batch.vectorOf(i, type, rows));
    return {
      set: {
        db,
        ...(this.#hasChildren && { supertable, tagNames: this.#tags.map(({ name }) => name) }),
        precision: this.#plan.precision,
        columns,
        tables: tables.map(({ destination: { name, tags }, rows: own }) => ({
          name,
          tags,
          rows: own,
        })),
        batch: { rows: rows.length, columns: vectors },
      },
      ...(this.#rule !== undefined && { rule: this.#rule }),
      isByTags: this.#hasChildren && !this.#hasNames,
      // Under any other rule, an absent value is the same as NULL.
      omitted: this.#rule === 'overwrite' ? columns.map((_, i) => batch.absentIn(i, rows)) : [],
    };
  }

  #accept(
    { lines, repeats }: RowBatch,
    rows: Int32Array,
    { discarded, warning }: ImportOutcome,
  ): void {
    const tally = this.#tally;
    let repeated = 0;
    let firstRepeatedLine = Infinity;
    for (let i = 0; i < rows.length; i++) {
      if (repeats[rows[i]!] === 0) continue;
      repeated++;
      firstRepeatedLine = Math.min(firstRepeatedLine, lines[rows[i]!]!);
    }
    // The server's `discarded` includes the repeats within the file, which are counted separately.
    const kept = Math.max(0, (discarded ?? 0) - repeated);
    tally.discarded += kept;
    tally.warning ??= warning;
    tally.accept(rows.length - kept, repeated, repeated === 0 ? undefined : firstRepeatedLine);
  }
}

/** The type that a column has by now. */
function typeOf({ converter, sqlType }: PlannedColumn): SqlType {
  return converter instanceof NumberConverter ? converter.type : sqlType;
}

/** The rule for rows with existing timestamps. Undefined leaves them to the database's `update` option. */
function ruleOf(overwrite: boolean | undefined): DuplicateRule | undefined {
  if (overwrite === undefined) return undefined;
  return overwrite ? 'overwrite' : 'ignore';
}
