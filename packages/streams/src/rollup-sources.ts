import type { TableMeta } from '@tdnode/contracts';
import type { Partition } from './result-batch.ts';
import { readTags, type Reader } from './stream-reads.ts';
import { SourceChangedError } from './source-changed.ts';

/**
 * The tables that a rollup summarizes. Its select returns their names, but its states belong to
 * their uids, so the rest of this package knows each table by its uid in digits.
 */
export class RollupSources {
  readonly #source: TableMeta;
  readonly #reader: Reader;
  /** The uid that each name had before the running select. It only detects a reused name. */
  #uids: Map<string, number> | undefined;
  /** By a table's uid in digits, its vgroup when it was last looked up. */
  readonly #vgIds = new Map<string, number>();

  constructor(source: TableMeta, reader: Reader) {
    this.#source = source;
    this.#reader = reader;
  }

  /** The number of tables that have been seen. */
  get count(): number {
    return this.#uids?.size ?? 0;
  }

  /** The vgroup of a table that `list` or `byUid` has returned. Undefined for a source that is one table. */
  vgroupOf(uid: string): number | undefined {
    return this.#vgIds.get(uid);
  }

  /** Must precede a select whose results are passed to `byUid`. */
  async prepare(signal: AbortSignal): Promise<void> {
    if (this.#uids === undefined) await this.list(signal);
  }

  /** The tables that exist now. Throws SourceChangedError. */
  async list(signal: AbortSignal): Promise<string[]> {
    this.#uids = new Map();
    this.#vgIds.clear();
    if (this.#source.kind !== 'stable') return [String(this.#source.uid)];
    for await (const tables of readTags(this.#source, [], this.#reader, signal))
      await this.#resolve(tables);
    return Array.from(this.#uids.values(), String);
  }

  /** Names and tags each partition by its table's uid. Throws SourceChangedError. */
  async byUid(partitions: readonly Partition[]): Promise<Partition[]> {
    const uids =
      this.#source.kind === 'stable' ? await this.#resolve(partitions) : [this.#source.uid];
    return partitions.map(({ rows }, at) => ({ name: String(uids[at]), tags: [uids[at]!], rows }));
  }

  async #resolve(tables: readonly { readonly name: string }[]): Promise<number[]> {
    const known = this.#uids!;
    const names = tables.map(({ name }) => name);
    const metas = await this.#reader.environment.mnode.tables(this.#source.db, names);
    return names.map((name, at) => {
      const meta = metas[at];
      if (meta?.schemaUid !== this.#source.uid || meta.uid !== (known.get(name) ?? meta.uid)) {
        this.#uids = undefined;
        throw new SourceChangedError(name);
      }
      known.set(name, meta.uid);
      this.#vgIds.set(String(meta.uid), meta.vgId);
      return meta.uid;
    });
  }
}
