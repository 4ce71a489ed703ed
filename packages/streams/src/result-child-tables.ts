/**
 * The child tables of a result supertable, one per partition: their names, and their tag values,
 * which follow the source's.
 */
import { isStateTableName, stateTableName } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { convertTag, type TableAccess } from '@tdnode/coordinator';
import { PartitionNames } from './partition-names.ts';
import { fingerprint, type TaggedTable } from './result-batch.ts';
import type { ResultLayout } from './result-layout.ts';
import { readTags, type Reader } from './stream-reads.ts';

/** Why the results of source tables were not stored, by the table's name. */
export type TableFailures = Map<string, string>;

/** The table for the results of one source table, with the tag values that it should have. */
export interface Target<Source> extends TaggedTable {
  readonly source: Source;
  /** Undefined if it does not exist yet. */
  readonly meta: TableMeta | undefined;
}

/** How the child tables are read and changed. */
export interface TableHost extends Reader {
  readonly tables: TableAccess;
}

/** Caches the child tables' tag values, so that only changes are written. */
export class ResultChildTables {
  /** Undefined for the rollup of a normal table, which has no partitions. */
  readonly names: PartitionNames | undefined;
  readonly #layout: ResultLayout;
  readonly #host: TableHost;
  /** Fingerprints by child table name. */
  readonly #tags = new Map<string, string>();

  static async open(
    layout: ResultLayout,
    host: TableHost,
    signal: AbortSignal,
  ): Promise<ResultChildTables> {
    const childTables = new ResultChildTables(layout, host);
    const tags = layout.links.map(({ result }) => result);
    for await (const tables of readTags(layout.meta, tags, host, signal))
      childTables.remember(tables);
    return childTables;
  }

  private constructor(layout: ResultLayout, host: TableHost) {
    this.#layout = layout;
    this.#host = host;
    this.names = layout.partitions && new PartitionNames(layout.meta.name, layout.partitions);
  }

  get count(): number {
    return this.#tags.size;
  }

  /** The child table of a partition. A rollup passes the uid of a source table. */
  nameOf(partition: string, label?: string): string {
    const { meta } = this.#layout;
    if (this.names === undefined || isStateTableName(meta.name))
      return stateTableName(meta.uid, Number(partition));
    return this.names.childOf(partition, label);
  }

  /** The existing child tables whose names the query could have derived from partition keys. */
  keyed(): string[] {
    return [...this.#tags.keys()].filter((name) => this.names?.mayHaveNamed(name));
  }

  has(child: string): boolean {
    return this.#tags.has(child);
  }

  /** Whether the child table for this source table exists, and has its tag values. */
  hasTagsOf(source: TaggedTable): boolean {
    return !this.#differs(this.#childTableOf(source));
  }

  noteRename(name: string, newName: string): void {
    const tags = this.#tags.get(name);
    if (tags === undefined) return;
    this.#tags.delete(name);
    this.#tags.set(newName, tags);
    this.names?.forget(name);
    this.names?.remember(newName);
  }

  /** Records the current tag values of child tables. */
  remember(childTables: readonly TaggedTable[]): void {
    for (const { name, tags } of childTables) {
      this.#tags.set(name, fingerprint(tags));
      this.names?.remember(name);
    }
  }

  /**
   * Looks up the child tables for these source tables and updates their tags. Unusable ones are
   * added to `failures`.
   */
  async prepare<Source extends TaggedTable>(
    sources: readonly Source[],
    failures: TableFailures,
  ): Promise<Target<Source>[]> {
    if (sources.length === 0) return [];
    const wanted = sources.map((source) => this.#childTableOf(source));
    const metas = await this.#host.environment.mnode.tables(
      this.#layout.meta.db,
      wanted.map(({ name }) => name),
    );
    const targets: Target<Source>[] = [];
    for (const [i, source] of sources.entries()) {
      const target = { ...wanted[i]!, source, meta: metas[i] };
      const obstacle = this.#obstacleTo(target);
      if (target.meta === undefined) this.#tags.delete(target.name);
      if (obstacle === undefined) targets.push(target);
      else failures.set(source.name, obstacle);
    }
    await this.#setTags(targets);
    return targets;
  }

  /**
   * Copies changed tag values to the existing child tables. Returns the error if one of them cannot
   * take its values.
   */
  async copyTags(sources: readonly TaggedTable[]): Promise<string | undefined> {
    const failures: TableFailures = new Map();
    const changed = sources.filter((source) => {
      const childTable = this.#childTableOf(source);
      return this.#tags.has(childTable.name) && this.#differs(childTable);
    });
    await this.prepare(changed, failures);
    const [reason] = failures.values();
    return reason;
  }

  #childTableOf({ name, tags, label }: TaggedTable): TaggedTable {
    return {
      name: this.nameOf(name, label),
      tags: this.#layout.tagPositions.map((at) => tags[at]!),
    };
  }

  #differs({ name, tags }: TaggedTable): boolean {
    return this.#tags.get(name) !== fingerprint(tags);
  }

  #obstacleTo({ name, tags, meta }: Target<unknown>): string | undefined {
    const { meta: supertable, links } = this.#layout;
    if (meta !== undefined && meta.schemaUid !== supertable.uid)
      return `table ${meta.db}.${name} exists and is not a subtable of ${supertable.name}`;
    for (const [at, { result }] of links.entries()) {
      const converted = convertTag(tags[at]!, result);
      if ('reason' in converted) return `table ${supertable.db}.${name}: ${converted.reason}`;
    }
    return undefined;
  }

  #setTags(targets: readonly Target<unknown>[]): Promise<void> {
    const { links } = this.#layout;
    const edits = targets.flatMap((target) => {
      if (target.meta === undefined || !this.#differs(target)) return [];
      const tags = new Map(links.map(({ result }, at) => [result.colId, target.tags[at]!]));
      return [{ table: target.meta, tags, target }];
    });
    return this.#host.tables.setTags(edits, (applied) =>
      this.remember(applied.map(({ target }) => target)),
    );
  }
}
