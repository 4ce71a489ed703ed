import type { VgId } from '@tdnode/common';
import {
  Level,
  OLDEST_OFFSET,
  positionsOf,
  type CutSchema,
  type FeedLayout,
  type FeedOffsets,
} from '@tdnode/contracts';
import { printMs } from '../sender/kept-rows.ts';
import type { Pipe } from '../sender/pipe.ts';

/** Stands for every supertable and normal table. */
export const ALL_SCHEMAS = '';

/**
 * Finds out whether the source's `max_size` has removed rows that a pipe has not sent. The feed has
 * every row, also a removed one. But a comparison reads the tables, so whatever waits for one is at
 * risk: the history of a new pipe, the rows of a gap in the feed, and those of a stopped table.
 */
export class UnsentRows {
  readonly #pipe: Pipe;
  /** The target has every row that was written before these. Empty if that is not known. */
  #sentOffsets: FeedOffsets = [];
  /** The schemas that have waited since the last `review`, each with the time up to which it was complete. */
  #awaited = new Map<string, number>();

  constructor(pipe: Pipe) {
    this.#pipe = pipe;
  }

  /** Notes that tables of a schema wait for a comparison. `sinceMs` is by the source's clock. */
  await(schema: string, sinceMs: number): void {
    this.#awaited.set(schema, Math.min(sinceMs, this.#awaited.get(schema) ?? Infinity));
  }

  /** Called when the user has accepted the losses so far. */
  forget(offsets: FeedOffsets): void {
    this.#awaited.clear();
    this.#sentOffsets = offsets;
  }

  /**
   * Returns a sentence about the rows that may be lost, if any are. `waiting` are the schemas that
   * still wait, and `offsets` how far the feed has been sent.
   */
  async review(
    waiting: readonly (readonly [schema: string, sinceMs: number])[],
    offsets: FeedOffsets,
  ): Promise<string | undefined> {
    for (const [schema, sinceMs] of waiting) this.await(schema, sinceMs);
    const awaited = this.#awaited;
    const cut = awaited.size === 0 ? [] : await this.#findCut(Math.min(...awaited.values()));
    this.#awaited = new Map();
    for (const [schema, sinceMs] of waiting) this.await(schema, sinceMs);
    if (waiting.length === 0) this.#sentOffsets = offsets;
    const isAwaited = ({ name }: CutSchema): boolean =>
      name === ALL_SCHEMAS || awaited.has(ALL_SCHEMAS) || awaited.has(name);
    return describeLoss(cut.filter(isAwaited));
  }

  /** The schemas that have lost rows which were not certainly sent. */
  async #findCut(sinceMs: number): Promise<CutSchema[]> {
    const pipe = this.#pipe;
    const { db, environment, supertable } = pipe;
    // The mnode stores a cut before any row goes.
    const { source } = await environment.mnode.feed.outflow({ name: pipe.outflow.definition.name });
    if (source.keptFromMs === undefined) return [];
    // During an upgrade the vnodes cannot tell, so only a gap in the feed counts, as a loss of anything.
    if (environment.featureLevel() < Level.measuredCuts) {
      const hasGap = this.#awaited.has(ALL_SCHEMAS) && this.#sentOffsets.length > 0;
      return hasGap ? [{ name: ALL_SCHEMAS, beforeMs: source.keptFromMs }] : [];
    }
    const layout = await environment.mnode.feed.layout({ db });
    const asked = layout.vgroups.map(({ vgId }) => {
      const offset = this.#sentOffsetOf(vgId, layout);
      // An offset tells it without trusting any clock.
      const search =
        offset === undefined ? { offset: OLDEST_OFFSET, sinceMs } : { offset, sinceMs: 0 };
      return environment.vnodes.cutSchemas({
        vgId: vgId as VgId,
        ...search,
        ...(supertable !== undefined && { supertable }),
      });
    });
    return (await Promise.all(asked)).flat().filter(({ name }) => pipe.scope.includes(name));
  }

  /** A vgroup that a split has made continues the versions of its parent. */
  #sentOffsetOf(vgId: number, layout: FeedLayout): number | undefined {
    const own = positionsOf(this.#sentOffsets).get(vgId)?.offset;
    const parent = layout.vgroups.find((vgroup) => vgroup.vgId === vgId)?.parent ?? 0;
    return own ?? (parent === 0 ? undefined : this.#sentOffsetOf(parent, layout));
  }
}

function describeLoss(schemas: readonly CutSchema[]): string | undefined {
  if (schemas.length === 0) return undefined;
  const [first, ...others] = new Set(schemas.map(({ name }) => name));
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  const whose = first === ALL_SCHEMAS ? '' : ` of ${first!}${more}`;
  const beforeMs = schemas.reduce((latest, one) => Math.max(latest, one.beforeMs), -Infinity);
  return `the source's max_size has removed rows${whose} before ${printMs(beforeMs)}, which may not have been sent; repair pipe accepts the loss`;
}
