import { formatTimestamp, ticksOfStored } from '@tdnode/common';
import { storedTime } from '@tdnode/coordinator';
import type { PlanEnvironment, StreamPlan } from '@tdnode/query';
import type { SelectStatement } from '@tdnode/sql';
import { UNPARTITIONED, tableAt, type PartitionColumns, type TaggedTable } from './result-batch.ts';
import type { ResultTable } from './result-table.ts';
import { readBatches, withTables, type Reader, type TimeSlice } from './stream-reads.ts';

/** Maximum partitions that one select names. */
const PARTITIONS_MAX = 1000;

/** The names of the source's tables, by partition. */
export type Members = ReadonlyMap<string, readonly string[]>;

interface Parts {
  readonly plan: StreamPlan;
  readonly planEnvironment: PlanEnvironment;
  readonly reader: Reader;
  readonly table: ResultTable;
}

/** Reads the source of a continuous query by partition. */
export class SourcePartitions {
  readonly parts: Parts;
  readonly columns: PartitionColumns;

  constructor(parts: Parts) {
    this.parts = parts;
    this.columns = parts.table.childTables?.names ?? UNPARTITIONED;
  }

  /** Whether each table of the source is a partition. */
  get areTables(): boolean {
    return this.parts.plan.partitions?.kind === 'table';
  }

  /** If tables are the partitions, lists all or `only` some, with the tags for their results. */
  async *tables(
    { signal, onProgress }: TimeSlice,
    only?: readonly string[],
  ): AsyncGenerator<TaggedTable[]> {
    const { plan, reader } = this.parts;
    if (plan.tablesSelect === undefined) return;
    for await (const batch of readBatches(
      this.restricted(plan.tablesSelect, only),
      reader,
      signal,
    )) {
      onProgress();
      yield Array.from({ length: batch.rows }, (_, row) => this.columns.tableAt(batch, 0, row));
    }
  }

  /** Empty unless partitions consist of whole tables. */
  async members({ signal, onProgress }: TimeSlice): Promise<Members> {
    const { plan, reader } = this.parts;
    const members = new Map<string, string[]>();
    if (plan.membersSelect === undefined) return members;
    for await (const batch of readBatches(plan.membersSelect, reader, signal)) {
      onProgress();
      for (let row = 0; row < batch.rows; row++) {
        const partition = this.columns.tableAt(batch, 1, row).name;
        if (!members.has(partition)) members.set(partition, []);
        members.get(partition)!.push(tableAt(batch, 0, row).name);
      }
    }
    return members;
  }

  /**
   * Restricts a select to `only` these partitions, as far as a condition can. Partitions that are
   * not single tables need `members` for that.
   */
  restricted(
    select: SelectStatement,
    only: readonly string[] | undefined,
    members?: Members,
  ): SelectStatement {
    if (only === undefined) return select;
    if (this.areTables) return withTables(select, only);
    const tables = only.flatMap((partition) => members?.get(partition) ?? []);
    return tables.length === 0 ? select : withTables(select, tables);
  }

  /** Runs a select of one time per partition, such as `lastBoundOf`, for all or `only` for some. */
  async timesOf(
    select: SelectStatement,
    { signal, onProgress }: TimeSlice,
    only?: readonly string[],
  ): Promise<Map<string, number>> {
    const times = new Map<string, number>();
    if (only?.length === 0) return times;
    const wanted = only && new Set(only);
    const restricted =
      (only?.length ?? 0) > PARTITIONS_MAX ? select : this.restricted(select, only);
    for await (const batch of readBatches(restricted, this.parts.reader, signal)) {
      onProgress();
      for (let row = 0; row < batch.rows; row++) {
        const time = storedTime(batch.columns[0]!, row);
        if (time === undefined) continue;
        const { name } = this.columns.tableAt(batch, 1, row);
        if (wanted?.has(name) ?? true) times.set(name, time);
      }
    }
    return times;
  }

  /** A stored time as a literal, for messages. */
  printTime(time: number): string {
    const { planEnvironment, reader } = this.parts;
    return `'${formatTimestamp(ticksOfStored(time), planEnvironment.precision, reader.session.zone)}'`;
  }
}

/** Divides partitions into groups that are small enough for one select to name. */
export function inSelects<Partition>(partitions: readonly Partition[]): Partition[][] {
  const count = Math.ceil(partitions.length / PARTITIONS_MAX);
  return Array.from({ length: count }, (_, at) =>
    partitions.slice(at * PARTITIONS_MAX, (at + 1) * PARTITIONS_MAX),
  );
}
