/** Changes the target: defines tables, sends rows, and repeats deletes and drops. */
import { ErrorCode, TaosError, errorMessageOf, freeBatch } from '@tdnode/common';
import type { FeedEvent, Removal, TimeRange } from '@tdnode/contracts';
import { concatBatches, takeBatch } from '@tdnode/query';
import type { TransferRun } from '@tdnode/streams';
import { inGroups, layoutOf, type Group } from '@tdnode/taosc';
import { timesOf } from '../local/digest.ts';
import { filterBlock, writesOf } from '../protocol/blocks.ts';
import type { Block, Conflict, CorrectionMode, Written } from '../protocol/calls.ts';
import { differencesOf } from './differences.ts';
import { pagesOf, type Page } from './pages.ts';
import type { Pipe } from './pipe.ts';

/** Its calls must not overlap. Each can be repeated after a failure. */
export class Copier {
  /**
   * The tables and supertables whose changes are left out until they have been compared, each with
   * the conflict that has stopped it, or undefined if that has not been tried.
   */
  readonly pending = new Map<string, string | undefined>();
  readonly #pipe: Pipe;
  readonly #run: Pick<TransferRun, 'count' | 'noteError'>;
  /** By supertable, the tags with which all its tables were defined. */
  readonly #definedTags = new Map<number, string>();
  /** The empty supertables that were defined, as JSON. */
  #definedEmpty = new Set<string>();

  constructor(pipe: Pipe, run: Pick<TransferRun, 'count' | 'noteError'>) {
    this.#pipe = pipe;
    this.#run = run;
  }

  /** Sends whatever the target lacks of these tables. This is how the history is copied, too. */
  async compare(names: readonly string[], range?: TimeRange): Promise<void> {
    const pipe = this.#pipe;
    for await (const group of pipe.groups(names)) {
      const ready = await this.#define(group);
      const kept = pipe.kept(group.layout.name, 'target', range);
      try {
        for await (const page of pagesOf(pipe, ready, kept)) {
          const block = await this.#lacking(page);
          this.#stop(await this.#write([block]));
          freeBatch(block.batch);
        }
      } catch (error) {
        // Rows that are too wide for memoryLimit must not hold up the other tables.
        if (!(error instanceof TaosError) || error.code !== ErrorCode.QRY_NOT_ENOUGH_BUFFER)
          throw error;
        const reason = `there is not enough memory to read it: ${errorMessageOf(error)}`;
        this.#stop(ready.map((name) => ({ name, reason })));
      }
    }
  }

  /** Compares some of `pending`. Those without a conflict are then no longer pending. */
  async retry(names: readonly string[]): Promise<void> {
    const { pending } = this;
    for (const some of inGroups(names)) {
      for (const name of some) pending.set(name, undefined);
      await this.compare(some);
      for await (const { layout } of this.#pipe.groups(some)) {
        const isFree =
          layout.isSupertable &&
          some.includes(layout.name) &&
          pending.get(layout.name) === undefined;
        if (isFree)
          for await (const listed of this.#pipe.list(layout.name)) await this.compare(listed.names);
      }
      for (const name of some) if (pending.get(name) === undefined) pending.delete(name);
    }
  }

  /** Carries out a part of the feed. Schemas and tags are sent as they are now. */
  async apply(events: readonly FeedEvent[], blocks: readonly Block[]): Promise<void> {
    const pipe = this.#pipe;
    const namesOf = (kind: FeedEvent['kind']): string[] => [
      ...new Set(
        events.flatMap((event) => (event.kind === kind && 'name' in event && event.name) || []),
      ),
    ];
    for await (const group of pipe.groups(namesOf('schemaChanged'))) await this.#alter(group);
    for await (const group of pipe.groups(namesOf('created'))) await this.#define(group);
    for await (const group of pipe.groups(namesOf('tagChanged'))) await this.#define(group, true);
    for (const name of namesOf('undropped')) this.pending.set(name, undefined);
    const wanted = blocks
      .filter(({ layout }) => !this.pending.has(layout.name))
      .map((block) =>
        filterBlock(
          block,
          (table) => !this.pending.has(table) && pipe.scope.includes(block.layout.name, table),
        ),
      );
    for (const { name } of await this.#write(wanted)) this.pending.set(name, undefined);
  }

  /** Defines the supertables without tables that are new or altered. */
  async defineEmpty(): Promise<void> {
    const all = this.#pipe.outflow.emptySupertables;
    const names = all.flatMap((one) =>
      this.#definedEmpty.has(JSON.stringify(one)) ? [] : one.name,
    );
    for await (const group of this.#pipe.groups(names)) await this.#define(group);
    this.#definedEmpty = new Set(all.map((one) => JSON.stringify(one)));
  }

  /**
   * Repeats a delete or drop, and then sends again what was written there afterwards. All earlier rows
   * must have been sent.
   */
  async remove({ schemaName, schema, tables, part, copiedFrom }: Removal): Promise<void> {
    const pipe = this.#pipe;
    if (copiedFrom === pipe.status.id) return;
    const layout = layoutOf(schemaName, schema);
    const lists = tables?.length === 0 ? [[]] : tables && [...inGroups(tables)];
    for await (const { names } of lists?.map((some) => ({ names: some })) ??
      pipe.list(schemaName)) {
      const own = names.filter((name) => pipe.scope.includes(schemaName, name));
      const [kept] = await pipe.target.remove({ layout, tables: own, part });
      if (kept !== undefined)
        this.#run.noteError(`a delete or drop of ${kept.name} was not copied: ${kept.reason}`);
      await this.compare(own, part.kind === 'rows' ? part : undefined);
    }
    if (part.kind === 'supertable') await this.compare([schemaName]);
  }

  /** Returns the tables that are ready for rows. */
  async #define(group: Group, isNewer = !this.#pipe.scope.isShared): Promise<string[]> {
    const { ready, conflicts } = await this.#pipe.define(group, isNewer ? 'overwrite' : 'fill');
    this.#stop(conflicts);
    return ready;
  }

  /** A renamed tag is a new one for the target, whose values no event tells of. */
  async #alter(group: Group): Promise<void> {
    const pipe = this.#pipe;
    const { schemaUid, layout } = group;
    await this.#define(group);
    const tags = JSON.stringify(layout.tags.map(({ colId, name }) => [colId, name]));
    if (
      !layout.isSupertable ||
      this.pending.has(layout.name) ||
      this.#definedTags.get(schemaUid) === tags
    )
      return;
    for await (const { names } of pipe.list(layout.name))
      for await (const tables of pipe.groups(names)) await this.#define(tables);
    this.#definedTags.set(schemaUid, tags);
  }

  /** Returns the rows of a page that the target lacks, or that would replace other values there. */
  async #lacking({ layout, spans }: Page): Promise<Block> {
    const { target, status, scope } = this.#pipe;
    // Narrowed to their rows, since the target may have a far longer history.
    const narrow = spans
      .filter(({ batch }) => batch.rows > 0)
      .map((span) => ({ ...span, from: timesOf(span.batch)[0]!, to: timesOf(span.batch).at(-1)! }));
    const replaces = status.update !== 0 && !scope.isShared;
    const counts = new Map<string, number>();
    const parts = (await differencesOf({ layout, spans: narrow }, target.digest)).map(
      ({ span, missing, isChanged }) => {
        if (isChanged && !replaces)
          this.#run.noteError(`the target keeps other values of some rows of ${span.table}`);
        const isWhole = (isChanged && replaces) || missing.length === span.batch.rows;
        const batch = isWhole ? span.batch : takeBatch(span.batch, missing);
        counts.set(span.table, (counts.get(span.table) ?? 0) + batch.rows);
        return batch;
      },
    );
    const tables = Array.from(counts, ([name, rows]) => ({ name, rows }));
    return { layout, tables, batch: concatBatches(parts, layout.columns) };
  }

  /** Encodes each write while the previous one is under way. */
  async #write(blocks: readonly Block[]): Promise<Conflict[]> {
    const { target, writeBytes, source } = this.#pipe;
    const conflicts: Conflict[] = [];
    const note = ({ rows, rejected, reason, ...written }: Written): void => {
      for (const conflict of written.conflicts) conflicts.push(conflict);
      this.#run.count({ rows, rejected });
      if (rejected > 0) this.#run.noteError(`the target has rejected ${rejected} rows: ${reason}`);
    };
    let previous: Promise<void> | undefined;
    for (const write of writesOf(blocks, writeBytes)) {
      await source.account.pause();
      const { mode } = write[0]!;
      if (mode !== undefined) {
        // Nothing is sent meanwhile, since it could overtake a second attempt.
        await previous;
        note(await this.#correct(mode, write));
        continue;
      }
      const next = target.write(write).then(note);
      next.catch(() => undefined); // thrown below, unless an earlier failure is
      await previous;
      previous = next;
    }
    await previous;
    return conflicts;
  }

  async #correct(mode: CorrectionMode, blocks: readonly Block[]): Promise<Written> {
    const { target } = this.#pipe;
    const written = await target.correct({ mode, blocks });
    if (written !== undefined) return written;
    this.#run.noteError(
      'the target is older than release 0.4.0, so it may keep rows that were overwritten or deleted by value; check pipe finds them',
    );
    // Replacing rows may be new to the target, and stopping would hold up all others.
    return target.write(mode === 'replace' ? blocks : []);
  }

  #stop(conflicts: readonly Conflict[]): void {
    for (const { name, reason } of conflicts) this.pending.set(name, reason);
  }
}
