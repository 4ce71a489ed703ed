/** Lists the tables that a fragment reads, each with its residual filter. */
import type { Condition, Fragment, RowsFragment, TagsFragment } from '@tdnode/contracts';
import { filterOfTable } from '../../operators/tag-filter.ts';
import { tagTestsOf } from '../../operators/tag-tests.ts';
import type { Scan, ScanTable } from '../../scan.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import type { Slice } from '../host/slice.ts';

/** Estimated size of one table in a list. */
const TABLE_BYTES = 100;
/** The cost of visiting a table, in slice units. The filter counts its own. */
export const TABLE_UNITS = 256;

/** A table whose tags pass, and the condition its rows must still meet (undefined: none). */
export interface FilteredTable {
  readonly table: ScanTable;
  readonly condition: Condition | undefined;
}

/**
 * Yields the fragment's tables that its filter does not rule out, ascending by tid, and undefined
 * at the end of each time slice.
 */
export function* tablesOfFragment(
  fragment: Pick<Fragment, 'tables' | 'filter'>,
  scan: Scan,
  slice: Slice,
): Generator<FilteredTable | undefined> {
  for (const table of candidates(fragment, scan)) {
    if (slice.spend(TABLE_UNITS)) yield undefined;
    const rest = filterOfTable(fragment.filter, table);
    if (rest === false) continue;
    yield { table, condition: rest === true ? undefined : rest };
  }
}

function candidates(
  fragment: Pick<Fragment, 'tables' | 'filter'>,
  scan: Scan,
): Iterable<ScanTable> {
  const { tables } = fragment;
  if (tables.kind === 'children')
    return scan.childTables(tables.stableUid, tagTestsOf(fragment.filter));
  const table = scan.table(tables.uid);
  return table === undefined ? [] : [table];
}

/**
 * Like `tablesOfFragment`, but sorted by name if the fragment requires it. Tables beyond the
 * fragment's limit may be left out.
 */
export function* orderedTables(
  fragment: RowsFragment | TagsFragment,
  scan: Scan,
  { memory, slice }: { readonly memory: QueryMemory; readonly slice: Slice },
): Generator<FilteredTable | undefined> {
  const tables = tablesOfFragment(fragment, scan, slice);
  if (fragment.order !== 'name') return yield* tables;
  const sign = fragment.descending ? -1 : 1;
  const byName = (a: FilteredTable, b: FilteredTable): number =>
    sign * compareNames(a.table.name, b.table.name);
  const needed = tablesNeeded(fragment);
  const claim = memory.claim();
  const list: FilteredTable[] = [];
  let lastNeeded: FilteredTable | undefined;
  for (const table of tables) {
    if (table === undefined) {
      claim.set(list.length * TABLE_BYTES);
      yield undefined;
      continue;
    }
    // Enough tables come before this one, so it cannot be in the result.
    if (lastNeeded !== undefined && byName(table, lastNeeded) > 0) continue;
    list.push(table);
    // Cutting only at twice the needed length keeps the sorts few.
    if (list.length > 2 * needed) {
      list.sort(byName);
      list.length = needed;
      lastNeeded = list.at(-1);
    }
  }
  claim.set(list.length * TABLE_BYTES);
  yield* list.sort(byName);
}

/**
 * How many of the first tables suffice for the fragment's limit. That is known only if each table
 * gives one row: in other fragments a table may have no rows, or only repeat a value.
 */
function tablesNeeded(fragment: RowsFragment | TagsFragment): number {
  if (fragment.kind !== 'tags' || fragment.distinct) return Infinity;
  return fragment.limit ?? Infinity;
}

function compareNames(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
