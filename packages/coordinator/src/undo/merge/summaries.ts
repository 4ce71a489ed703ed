/**
 * What the rollups of a supertable mean for a merge. The state of a *final* window is all that is left
 * of its rows, so it must move to the predecessor. Two such states cannot be added up, since nothing
 * tells whether they count the same rows. Tables that would need that stay apart.
 */
import { stateTableName, timeArithmetic, type VgId } from '@tdnode/common';
import {
  positionsOf,
  taggedSupertable,
  type FeedHead,
  type InheritedRemoval,
  type RollupMeta,
  type TableMeta,
  type TimeRange,
} from '@tdnode/contracts';
import {
  MAX_TIME,
  MIN_TIME,
  finalBefore,
  windowCutter,
  windowOfRollup,
  type RemovedBefore,
} from '@tdnode/query';
import { fetchFeedHeader } from '../../feed/feed-requests.ts';
import { rollupsOfSchema } from '../../history/stored-states.ts';
import type { Group } from '../../tables/table-reader.ts';
import { groupOf, type MergeAttempt, type Pair, type Shape } from './merge-attempt.ts';
import { MergeWriter } from './merge-writer.ts';

/** The rollups of some pairs, with what expiry had removed when they were read. Methods throw TaosError. */
export class Summaries {
  readonly #attempt: MergeAttempt;
  readonly #shape: Shape;
  readonly #rollups: readonly RollupMeta[];
  readonly #removed = new Map<VgId, RemovedBefore>();

  static async read(
    attempt: MergeAttempt,
    shape: Shape,
    pairs: readonly Pair[],
  ): Promise<Summaries> {
    const summaries = new Summaries(attempt, shape);
    if (summaries.#rollups.length === 0 && !shape.hasDroppedRollup) return summaries;
    const { vnodes } = attempt.run.environment.select;
    const schemaUids = summaries.#schemaUids;
    const tables = pairs.flatMap(({ predecessor, successor }) => [predecessor, successor]);
    for (const vgId of new Set(tables.map((table) => table.vgId))) {
      const times = await vnodes.removedBefore({ vgId, schemaUids });
      summaries.#removed.set(vgId, (uid) => times[schemaUids.indexOf(uid)]!);
    }
    return summaries;
  }

  private constructor(attempt: MergeAttempt, shape: Shape) {
    this.#attempt = attempt;
    this.#shape = shape;
    this.#rollups = rollupsOfSchema(shape.database, shape.layout.uid);
  }

  get #schemaUids(): number[] {
    return [this.#shape.layout.uid, ...this.#rollups.map(({ uid }) => uid)];
  }

  /** For each successor that has any, the time of its first row or final state. */
  async starts(pairs: readonly Pair[]): Promise<Map<Pair, number>> {
    const { reader } = this.#attempt;
    const all = { from: MIN_TIME, to: MAX_TIME };
    const successors = pairs.map(({ successor }) => successor);
    const rows = await reader.firstTimes(groupOf(this.#shape, successors), all);
    const starts = new Map(pairs.map((pair) => [pair, rows.get(pair.successor.name) ?? Infinity]));
    for (const rollup of this.#rollups) {
      for await (const { group, pairOf } of this.#statesOfSuccessors(rollup, pairs)) {
        for (const [name, start] of await reader.firstTimes(group, all)) {
          const pair = pairOf(name);
          if (start < this.#finalBefore(rollup, pair))
            starts.set(pair, Math.min(starts.get(pair)!, start));
        }
      }
    }
    return new Map([...starts].filter(([, start]) => start !== Infinity));
  }

  /** Whether a merge would lose summaries, given the time at which the successor's data starts. */
  async mustStayApart(pair: Pair, start: number): Promise<boolean> {
    const { layout, hasDroppedRollup } = this.#shape;
    // A dropped rollup can be undropped, but its states cannot be read or written until then.
    if (hasDroppedRollup && this.#removed.get(pair.successor.vgId)!(layout.uid) > -Infinity)
      return true;
    for (const rollup of this.#rollups)
      if (await this.#hasOwnFrom(rollup, pair, start)) return true;
    return false;
  }

  /** Whether the predecessor has rows or states of its own in a final window, from that of `start` on. */
  async #hasOwnFrom(rollup: RollupMeta, pair: Pair, start: number): Promise<boolean> {
    const { reader } = this.#attempt;
    const { precision } = this.#shape.database.options;
    const windows = windowCutter(windowOfRollup(rollup, precision));
    const from = start === Infinity ? Infinity : windows.first(start);
    const end = Math.min(this.#finalBefore(rollup, pair), pair.range.from);
    if (from >= end) return false;
    const own: TimeRange = { from, to: timeArithmetic(precision).add(end, -1) };
    const rows = await reader.firstTimes(groupOf(this.#shape, [pair.predecessor]), own);
    if (rows.size > 0) return true;
    for await (const states of reader.groups([stateTableName(rollup.uid, pair.predecessor.uid)]))
      if ((await reader.firstTimes(states, own)).size > 0) return true;
    return false;
  }

  /**
   * Whether the rollups have followed each change that will be final after the merge: the deletes
   * from these successors, and the writes to windows that are final only where the predecessor is.
   */
  async areCurrent(pairs: readonly Pair[]): Promise<boolean> {
    for (const rollup of this.#rollups) {
      const withFinal = pairs.filter((pair) => pair.range.from < this.#finalBefore(rollup, pair));
      for (const [vgId, own] of Map.groupBy(withFinal, ({ successor }) => successor.vgId))
        for await (const head of this.#unreadChanges(rollup, vgId))
          if (own.some((pair) => this.#outdates(head, rollup, pair))) return false;
    }
    return true;
  }

  #outdates({ events = [], spans = [] }: FeedHead, rollup: RollupMeta, pair: Pair): boolean {
    const { uid, schemaUid, vgId } = pair.successor;
    const end = this.#finalBefore(rollup, pair);
    const isDeleted = events.some(
      (event) =>
        event.kind === 'deleted' && [uid, schemaUid].includes(event.uid) && event.from < end,
    );
    const start = finalBefore(rollup, this.#removed.get(vgId)!);
    return isDeleted || (start < end && spans.some(({ from, to }) => from < end && to >= start));
  }

  /** Yields what a vgroup's feed has after the rollup's stored position. */
  async *#unreadChanges({ uid, sourceUid }: RollupMeta, vgId: VgId): AsyncGenerator<FeedHead> {
    const { mnode, vnodes } = this.#attempt.run.environment.select;
    const progress = await mnode.feed.streamProgress({ db: this.#shape.database.name, uid });
    const selection = { kind: 'times', schemaUid: sourceUid } as const;
    let from = positionsOf(progress?.offsets ?? []).get(vgId)?.offset ?? Infinity;
    for (let end = Infinity; from < end;) {
      const request = { selection, from, splits: [], withEvents: true };
      const head = await fetchFeedHeader(vnodes, vgId, request);
      // The records are gone, so the rollup will never follow them either.
      if (head.status !== 'ok') return;
      yield head;
      from = head.next;
      end = Math.min(end, head.end);
    }
  }

  /**
   * Copies the states in the pairs' ranges, which must have been cleared. Those of windows that are
   * not final are copied too, since they may become so before the rollup has recomputed them.
   */
  async copyStates(pairs: readonly Pair[]): Promise<void> {
    const { reader } = this.#attempt;
    const writer = new MergeWriter(this.#attempt, { mergeTarget: 'live' });
    for (const rollup of this.#rollups) {
      const copying = pairs.filter(({ range }) => range.from !== Infinity);
      for await (const { group, pairOf } of this.#statesOfSuccessors(rollup, copying)) {
        const { layout } = group;
        const own = group.tables.map(({ name }) => pairOf(name));
        const targets = await this.#stateTablesOfPredecessors(layout, own);
        for (const [at, table] of group.tables.entries()) {
          const range = { from: own[at]!.range.from, to: MAX_TIME };
          const batches = reader.rows({ ...group, tables: [table] }, layout.columns, range);
          for await (const { batch } of batches) await writer.add(targets[at]!, layout, batch);
          await this.#attempt.onProgress();
        }
      }
    }
    await writer.send();
  }

  /** The removals that the predecessors' vgroups lack. Without them, copied states would not be final. */
  inheritedRemovals(pairs: readonly Pair[]): InheritedRemoval[] {
    const removals = new Map<string, InheritedRemoval>();
    for (const { predecessor, successor, range } of this.#rollups.length === 0 ? [] : pairs) {
      const { vgId } = predecessor;
      for (const uid of this.#schemaUids) {
        const removedBefore = this.#removed.get(successor.vgId)!(uid);
        const known =
          removals.get(`${vgId} ${uid}`)?.removedBefore ?? this.#removed.get(vgId)!(uid);
        if (removedBefore > Math.max(known, range.from))
          removals.set(`${vgId} ${uid}`, { vgId, uid, removedBefore });
      }
    }
    return [...removals.values()];
  }

  /** The time before which windows are final for either table. */
  #finalBefore(rollup: RollupMeta, { predecessor, successor }: Pair): number {
    const inVgroup = ({ vgId }: TableMeta): number => finalBefore(rollup, this.#removed.get(vgId)!);
    return Math.max(inVgroup(predecessor), inVgroup(successor));
  }

  /** Yields the state tables that the successors have, with a way to find each one's pair by name. */
  async *#statesOfSuccessors(
    { uid }: RollupMeta,
    pairs: readonly Pair[],
  ): AsyncGenerator<{ group: Group; pairOf: (name: string) => Pair }> {
    const byName = new Map(pairs.map((pair) => [stateTableName(uid, pair.successor.uid), pair]));
    for await (const group of this.#attempt.reader.groups([...byName.keys()]))
      yield { group, pairOf: (name) => byName.get(name)! };
  }

  /** Creates those that are missing. */
  #stateTablesOfPredecessors(
    layout: Group['layout'],
    pairs: readonly Pair[],
  ): Promise<readonly TableMeta[]> {
    const { database, session, environment } = this.#attempt.run;
    const tables = pairs.map(({ predecessor: { uid } }) => ({
      name: stateTableName(layout.uid, uid),
      tags: [uid],
    }));
    const supertable = taggedSupertable(layout.name, layout.uid, layout);
    // The rollups run as root too.
    const root = { ...session, user: 'root' };
    return environment.select.mnode.ensureChildTables(database.name, supertable, tables, root);
  }
}
