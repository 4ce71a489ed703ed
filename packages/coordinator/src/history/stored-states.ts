/** Looks into the state tables of rollups. */
import { decodeOwnBatch, type Account } from '@tdnode/common';
import type { DbMeta, Fragment, RollupMeta, TimeRange } from '@tdnode/contracts';
import type { PlanTable } from '@tdnode/query';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';
import { QueryFragments } from '../select/query-fragments.ts';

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
  { vnodes, memoryBudgetBytes, account }: StateReader,
): Promise<boolean> {
  const fragment: Fragment = {
    kind: 'rows',
    tables: { kind: 'children', stableUid: rollup.uid },
    filter:
      table.kind === 'stable'
        ? undefined
        : {
            kind: 'test',
            operand: { source: 'tag', colId: rollup.sourceTagId },
            test: { kind: 'range', low: table.uid, high: table.uid, negated: false },
          },
    scan: { ...starts, columns: [] },
    outputs: [{ kind: 'time' }],
    order: 'none',
    descending: false,
    limit: 1,
    tableLimit: 1,
    memoryBudgetBytes,
  };
  const fragments = new QueryFragments(vnodes, account);
  try {
    for (const vgId of vgIds)
      for await (const bytes of fragments.stream({ vgId, fragment }))
        if (decodeOwnBatch(bytes).rows > 0) return true;
    return false;
  } finally {
    fragments.end();
  }
}
