/** Looks into the state tables of rollups. */
import {
  ErrorCode,
  SqlType,
  TaosError,
  decodeOwnBatch,
  exactText,
  vectorValue,
  type Account,
  type Batch,
} from '@tdnode/common';
import type {
  Condition,
  DbMeta,
  Fragment,
  RollupMeta,
  RowsFragment,
  TimeRange,
} from '@tdnode/contracts';
import type { PlanTable } from '@tdnode/query';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';
import { QueryFragments } from '../select/query-fragments.ts';
import { storedTime } from '../select/scalar-query.ts';

/**
 * With more tables than this, the filter is the range of their uids, since a vnode would test each
 * entry of a list.
 */
const LISTED_TABLES_MAX = 32;

/** Where the fragments run, and who pays for them. */
export interface StateReader {
  readonly vnodes: PlacedVnodes;
  readonly memoryBudgetBytes: number;
  readonly account: Account;
}

/** Windows of a rollup, for a table or for all child tables of a supertable in some vgroups. */
export interface StateRange {
  readonly table: Pick<PlanTable, 'kind' | 'uid'>;
  readonly vgIds: readonly number[];
  readonly rollup: RollupMeta;
  readonly starts: TimeRange;
}

/** The rollups of a table, of a supertable, or of a child table's supertable. Each follows its base. */
export function rollupsOfSchema({ rollups = [] }: DbMeta, schemaUid: number): RollupMeta[] {
  return rollups.filter(({ sourceUid }) => sourceUid === schemaUid);
}

/** Whether the rollup has a state for one of these windows. */
export async function hasStates(
  { table, vgIds, rollup, starts }: StateRange,
  reader: StateReader,
): Promise<boolean> {
  const filter = table.kind === 'stable' ? undefined : sourcesBetween(rollup, table.uid, table.uid);
  const fragment = { ...statesFragment(rollup, starts, reader), filter, limit: 1, tableLimit: 1 };
  for await (const { rows } of batchesOf(fragment, vgIds, reader)) if (rows > 0) return true;
  return false;
}

/** Finds one stored state among some windows of some tables of a vgroup, which `starts` has by uid. */
export async function findState(
  rollup: RollupMeta,
  vgId: number,
  starts: ReadonlyMap<number, ReadonlySet<number>>,
  reader: StateReader,
): Promise<{ readonly uid: number; readonly start: number } | undefined> {
  const uids = [...starts.keys()].sort((a, b) => a - b);
  const range = { from: Infinity, to: -Infinity };
  for (const own of starts.values()) {
    for (const start of own) {
      range.from = Math.min(range.from, start);
      range.to = Math.max(range.to, start);
    }
  }
  const filter: Condition =
    uids.length > LISTED_TABLES_MAX
      ? sourcesBetween(rollup, uids[0]!, uids.at(-1)!)
      : { kind: 'or', parts: uids.map((uid) => sourcesBetween(rollup, uid, uid)) };
  const fragment = { ...statesFragment(rollup, range, reader), filter };
  for await (const { rows, columns } of batchesOf(fragment, [vgId], reader)) {
    for (let row = 0; row < rows; row++) {
      const start = storedTime(columns[0]!, row)!;
      const uid = Number(vectorValue(columns[1]!, row));
      if (starts.get(uid)?.has(start) === true) return { uid, start };
    }
  }
  return undefined;
}

/** The name of a table in a vgroup. */
export async function tableNameOf(uid: number, vgId: number, reader: StateReader): Promise<string> {
  const fragment: Fragment = {
    kind: 'tags',
    tables: { kind: 'one', uid },
    filter: undefined,
    outputs: [{ kind: 'tbname' }],
    distinct: false,
    order: 'none',
    descending: false,
    limit: undefined,
    memoryBudgetBytes: reader.memoryBudgetBytes,
  };
  for await (const { rows, columns } of batchesOf(fragment, [vgId], reader))
    if (rows > 0) return exactText(vectorValue(columns[0]!, 0) as Uint8Array);
  throw new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, {
    detail: `vgroup ${vgId} no longer has the table with the uid ${uid}`,
  });
}

/** Selects the start of each window, and the uid of its source table. */
function statesFragment(
  rollup: RollupMeta,
  starts: TimeRange,
  { memoryBudgetBytes }: StateReader,
): RowsFragment {
  return {
    kind: 'rows',
    tables: { kind: 'children', stableUid: rollup.uid },
    filter: undefined,
    scan: { ...starts, columns: [] },
    outputs: [{ kind: 'time' }, { kind: 'tag', colId: rollup.sourceTagId, type: SqlType.BIGINT }],
    order: 'none',
    descending: false,
    limit: undefined,
    tableLimit: undefined,
    memoryBudgetBytes,
  };
}

function sourcesBetween({ sourceTagId }: RollupMeta, low: number, high: number): Condition {
  return {
    kind: 'test',
    operand: { source: 'tag', colId: sourceTagId },
    test: { kind: 'range', low, high, negated: false },
  };
}

/** Runs a fragment in one vgroup after another. Leaving the loop cancels it. */
async function* batchesOf(
  fragment: Fragment,
  vgIds: readonly number[],
  { vnodes, account }: StateReader,
): AsyncGenerator<Batch> {
  const fragments = new QueryFragments(vnodes, account);
  try {
    for (const vgId of vgIds)
      for await (const bytes of fragments.stream({ vgId, fragment })) yield decodeOwnBatch(bytes);
  } finally {
    fragments.end();
  }
}
