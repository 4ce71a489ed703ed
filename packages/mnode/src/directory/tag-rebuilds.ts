import { HashSet, errorMessageOf, type VgId } from '@tdnode/common';
import {
  CACHE_LEASE_MS,
  EncodedTables,
  Level,
  MAX_TAG_VALUES,
  decodeChanges,
  type Change,
} from '@tdnode/contracts';
import { unavailabilityOf, type VgroupPlace } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import { lastChangeOf } from '../sdb/change-queue.ts';
import type { VgroupState } from '../sdb/db-state.ts';
import { levelInForce } from '../sdb/state.ts';
import { visitCreatedValues } from '../sdb/tag-values.ts';

/** A vgroup whose set stays too large is read again after this time. */
const REPEAT_MS = 3_600_000;
const RETRY_MS = 10_000;
/** A smaller set is not worth a search for the values of dropped tables. */
const MIN_OUTDATED = 4096;

/** Reads the tag values of vgroups whose sets are unknown or too wide, during one leadership term. */
export class TagRebuilds {
  readonly #context: Context;
  /** The monotonic time before which a vgroup is not read again, unless it is split. */
  readonly #pauses = new WeakMap<VgroupState, { until: number; lastSplit: number }>();
  /** Until then, a dnode may not know of an upgrade, and so set tags unannounced. */
  #upgradeEnd = -Infinity;
  /** The vgroups that existed during that time, and have not been read since. */
  readonly #doubtful = new WeakSet<VgroupState>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Rebuilds the sets that are due, one at a time. */
  async step(): Promise<void> {
    const { clock, logger } = this.#context;
    const state = stateOf(this.#context);
    const isUpgraded = levelInForce(state) >= Level.tagDirectory;
    if (!isUpgraded && state.dnodes.size > 1) this.#upgradeEnd = clock.monotonic() + CACHE_LEASE_MS;
    if (!isUpgraded) return;
    for (const db of state.dbs.values()) {
      for (const vgroup of db.vgroups) {
        if (clock.monotonic() < this.#upgradeEnd) this.#doubtful.add(vgroup);
        else if (this.#isDue({ db, vgroup }))
          await this.#rebuild(vgroup).catch((error: unknown) =>
            // Selects only ask more vgroups until the next attempt.
            logger.debug(
              'MND',
              () => `vgId:${vgroup.vgId} lists no tags: ${errorMessageOf(error)}`,
            ),
          );
      }
    }
  }

  #isDue(place: VgroupPlace): boolean {
    const { sdb, cluster, clock } = this.#context;
    const { db, vgroup } = place;
    const { stored, isInherited } = vgroup.tagValues;
    if (!sdb.isLeader || db.vgroups.length < 2) return false;
    const pause = this.#pauses.get(vgroup);
    if (pause?.lastSplit === vgroup.marks.lastSplit && clock.monotonic() < pause.until)
      return false;
    const isWanted =
      stored === undefined || isInherited || this.#doubtful.has(vgroup) || isMostlyOutdated(place);
    return isWanted && unavailabilityOf(cluster, place) === undefined;
  }

  async #rebuild(vgroup: VgroupState): Promise<void> {
    const { sdb, vnodes, clock } = this.#context;
    const { vgId, changes } = vgroup;
    const { lastSplit } = vgroup.marks;
    const pause = { until: clock.monotonic() + RETRY_MS, lastSplit };
    this.#pauses.set(vgroup, pause);
    const found = await vnodes.tagValues({ vgId: vgId as VgId, lastSplit });
    const isUnchanged =
      sdb.state.vgroups.find(vgId)?.vgroup === vgroup &&
      vgroup.marks.lastSplit === lastSplit &&
      vgroup.changes === changes;
    const isContinued =
      changes.isNumbered &&
      found.lastChange >= changes.trimmed &&
      found.lastChange <= lastChangeOf(vgroup);
    // Otherwise the queue cannot tell which tables the vnode has yet to get.
    if (!isUnchanged || !isContinued) return;
    const values = new HashSet(found.hashes);
    for (const payload of changes.payloads.slice(found.lastChange - changes.trimmed))
      for (const change of decodeChanges(payload)) if (!addValues(values, change)) return;
    if (found.hashes !== undefined && values.size <= MAX_TAG_VALUES) {
      const hashes = values.between();
      await sdb.propose([{ kind: 'setTagValues', vgId, isInherited: false, hashes }]);
    }
    this.#doubtful.delete(vgroup);
    pause.until = clock.monotonic() + REPEAT_MS;
  }
}

/** Returns false for a change that does not say which tags its values belong to. */
function addValues(values: HashSet, change: Change): boolean {
  if (change.kind !== 'createTables') return true;
  if (change.layout === undefined) return EncodedTables.of(change.tables).maxTags === 0;
  visitCreatedValues(change, (hash) => values.add(hash));
  return true;
}

/** Whether the set has over twice as many values as the vgroup's tables can have. */
function isMostlyOutdated({ db, vgroup }: VgroupPlace): boolean {
  const { size } = vgroup.tagValues.stored!;
  if (size < MIN_OUTDATED) return false;
  for (const { schema } of db.supertables.values())
    if (size <= 2 * vgroup.tables * schema.tags.length) return false;
  return true;
}
