/**
 * Pure placement of new tables in vgroups.
 *
 * A spread database (sdb/spread.ts) is filled evenly (`planEvenPlacement`). In any other,
 * vgroups fill strictly in order, starting with the one that took the last table. When all are
 * full, a vgroup is added. Once the vgroup limit is reached, the capacity of all vgroups grows and
 * filling restarts at the first. Capacity that dropped tables have freed in other vgroups is reused
 * only after the current vgroup is full. An unreachable vgroup gets no tables unless all are
 * unreachable.
 */
export interface PlacementConfig {
  /** 0 means the total cores of the online dnodes, clamped to 2 to 64. */
  readonly maxVgroupsPerDb: number;
  /** Initial table capacity of a vgroup. */
  readonly minTablesPerVnode: number;
  /**
   * Capacity quadruples while that keeps it below this value, and then grows to the next multiple
   * of this value.
   */
  readonly tableIncStepPerVnode: number;
  readonly maxTablesPerVnode: number;
}

/**
 * How full a database is. `room` is the table capacity of each of its vgroups, and `current` the
 * index of the vgroup that took the last table.
 */
export interface FillState {
  /** Tables in each vgroup, in order of creation. */
  readonly tables: readonly number[];
  /** Whether the vgroup at an index is unreachable. If omitted, all are reachable. */
  readonly isUnreachable?: (vgroup: number) => boolean;
  readonly room: number;
  readonly current: number;
}

export interface Placement {
  /**
   * In order, `count` tables go to the vgroup at index `vgroup`. New vgroups are indexed after the
   * existing ones.
   */
  readonly runs: readonly { readonly vgroup: number; readonly count: number }[];
  readonly newVgroups: number;
  readonly room: number;
  readonly current: number;
  /** Number of tables that fit nowhere. */
  readonly refused: number;
}

const VGROUPS_MIN = 2;
const VGROUPS_MAX = 64;

/** Returns the maximum number of vgroups per database. */
export function vgroupLimit(config: PlacementConfig, cores: number): number {
  if (config.maxVgroupsPerDb > 0) return config.maxVgroupsPerDb;
  return Math.min(VGROUPS_MAX, Math.max(VGROUPS_MIN, cores));
}

/** Plans the placement of `count` new tables in at most `limit` vgroups. */
export function planPlacement(
  state: FillState,
  count: number,
  config: PlacementConfig,
  limit: number,
): Placement {
  const tables = [...state.tables];
  const before = tables.length;
  let areAllUnreachable: boolean | undefined;
  const isUnreachable = (vgroup: number): boolean => {
    if (vgroup >= before || state.isUnreachable?.(vgroup) !== true) return false;
    areAllUnreachable ??= state.tables.every((_, one) => state.isUnreachable!(one));
    return !areAllUnreachable;
  };
  let { room, current } = state;
  const runs: { vgroup: number; count: number }[] = [];
  let left = count;
  while (left > 0) {
    const vgroup = findVgroupWithCapacity(tables, room, current, isUnreachable);
    if (vgroup >= 0) {
      const taken = Math.min(left, room - tables[vgroup]!);
      runs.push({ vgroup, count: taken });
      tables[vgroup]! += taken;
      current = vgroup;
      left -= taken;
    } else if (tables.length < limit) {
      room = Math.max(room, Math.min(config.minTablesPerVnode, config.maxTablesPerVnode));
      tables.push(0);
    } else {
      const grown = nextCapacity(room, config);
      if (grown <= room) break;
      room = grown;
      current = 0;
    }
  }
  return { runs, newVgroups: tables.length - state.tables.length, room, current, refused: left };
}

/**
 * Plans as if each of `count` tables went to the vgroup with the fewest, but gives each vgroup one
 * run. Up to `limit`, a vgroup is added with its first table. Existing ones beyond it take part too.
 */
export function planEvenPlacement(
  state: FillState,
  count: number,
  config: PlacementConfig,
  limit: number,
): Placement {
  const before = state.tables.length;
  const existing = state.tables.map((tables, vgroup) => ({ vgroup, tables, count: 0 }));
  const reachable = existing.filter(({ vgroup }) => state.isUnreachable?.(vgroup) !== true);
  for (let vgroup = before; vgroup < limit; vgroup++)
    reachable.push({ vgroup, tables: 0, count: 0 });
  const candidates = reachable.length > 0 ? reachable : existing;
  let left = count;
  const fewest = Math.min(...candidates.map(({ tables }) => tables));
  for (let level = fewest; left > 0 && level < config.maxTablesPerVnode; level++) {
    for (const candidate of candidates) {
      if (left === 0 || candidate.tables > level) continue;
      candidate.count++;
      left--;
    }
  }
  const runs = candidates.filter((one) => one.count > 0);
  const newVgroups = runs.filter(({ vgroup }) => vgroup >= before).length;
  return { runs, newVgroups, room: state.room, current: state.current, refused: left };
}

/**
 * Returns the first reachable vgroup with free capacity, searching from `current` and wrapping
 * around, or -1 if there is none.
 */
function findVgroupWithCapacity(
  tables: readonly number[],
  room: number,
  current: number,
  isUnreachable: (vgroup: number) => boolean,
): number {
  for (let i = 0; i < tables.length; i++) {
    const vgroup = (current + i) % tables.length;
    if (tables[vgroup]! < room && !isUnreachable(vgroup)) return vgroup;
  }
  return -1;
}

function nextCapacity(room: number, config: PlacementConfig): number {
  const step = config.tableIncStepPerVnode;
  const grown = room * 4 < step ? room * 4 : (Math.floor(room / step) + 1) * step;
  return Math.min(grown, config.maxTablesPerVnode);
}
