import {
  SubmitWriter,
  markSubmit,
  type Batch,
  type F64Vector,
  type Schema,
  type SubmitMark,
  type VgId,
} from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { writeVector } from '../../correct/correction-step.ts';
import type { MergeAttempt } from './merge-attempt.ts';

/** Rows are sent once this many bytes are waiting. Each write waits for a sync. */
const PAYLOAD_BYTES = 1024 * 1024;

type MergeMark = Pick<SubmitMark, 'mergeTarget'> & Partial<Pick<SubmitMark, 'rule'>>;

/** Writes rows by uid and column id, which reaches dropped tables and columns too. */
export class MergeWriter {
  readonly #attempt: MergeAttempt;
  readonly #mark: MergeMark;
  readonly #writers = new Map<VgId, SubmitWriter>();
  #waitingBytes = 0;

  constructor(attempt: MergeAttempt, mark: MergeMark) {
    this.#attempt = attempt;
    this.#mark = mark;
  }

  /** Adds rows in time order, with a vector for each of the columns. Throws TaosError. */
  async add(table: TableMeta, { version, columns }: Schema, batch: Batch): Promise<void> {
    const writer = this.#writers.getOrInsertComputed(table.vgId, () => new SubmitWriter());
    const start = writer.position;
    const order = Uint32Array.from({ length: batch.rows }, (_, row) => row);
    const runs = { uids: [table.uid], rowFrom: [0, batch.rows] };
    writer.beginGroup(table.schemaUid, version, columns.length, runs, 0, 1);
    writer.times(columns[0]!, (batch.columns[0] as F64Vector).data, order);
    for (let at = 1; at < columns.length; at++)
      writeVector(writer, columns[at]!, batch.columns[at]!, order);
    this.#waitingBytes += writer.position - start;
    if (this.#waitingBytes >= PAYLOAD_BYTES) await this.send();
  }

  /** Returns once all rows are stored for good. Throws TaosError. */
  async send(): Promise<void> {
    if (this.#waitingBytes === 0) return;
    const { vnodes } = this.#attempt.run.environment.select;
    const writers = [...this.#writers];
    this.#writers.clear();
    this.#waitingBytes = 0;
    // These rows may be outdated for a later attempt, which would not notice them.
    await this.#attempt.shape();
    for (const [vgId, writer] of writers)
      await vnodes.write(vgId, 'submit', markSubmit(writer.view(), this.#mark));
    await this.#attempt.onProgress();
  }
}
