/** Runs fragments that read no rows: tags and names of tables, and table counts. */
import { encodeBatch, type Vector } from '@tdnode/common';
import type { CountTablesFragment, TagsFragment } from '@tdnode/contracts';
import { Projector } from '../../operators/project.ts';
import type { Scan, ScanTable } from '../../scan.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { Slice } from '../host/slice.ts';
import { orderedTables, tablesOfFragment } from '../scan/table-list.ts';

/** Estimated size of a distinct value: its string and its set entry. */
const VALUE_BYTES = 100;

/**
 * Yields batches with one row per table (or per distinct value), and undefined at the end of each
 * time slice.
 */
export function* runTags(
  fragment: TagsFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  const claim = memory.claim();
  const slice = new Slice();
  const projector = new Projector(fragment.outputs, []);
  const seen = fragment.distinct ? new Set<string | null>() : undefined;
  let left = fragment.limit ?? Infinity;
  for (const filtered of orderedTables(fragment, scan, { memory, slice })) {
    if (left <= 0) break;
    if (filtered === undefined) {
      yield undefined;
      continue;
    }
    const { table } = filtered;
    if (seen !== undefined) {
      const key = keyOf(fragment, table);
      if (seen.has(key)) continue;
      seen.add(key);
      claim.set(seen.size * VALUE_BYTES);
    }
    projector.append(ONE_ROW, [], projector.valuesOf(table));
    left--;
    if (projector.remainingCapacity === 0) yield projector.take();
  }
  if (projector.rows > 0) yield projector.take();
}

const ONE_ROW = { selection: undefined, from: 0, to: 1 };

/** The value of the single output, a tag, as a key. */
function keyOf({ outputs: [output] }: TagsFragment, table: ScanTable): string | null {
  const value = output?.kind === 'tag' ? table.tag(output.colId) : null;
  if (value === null) return null;
  return value instanceof Uint8Array ? Buffer.from(value).toString('latin1') : String(value);
}

/** Yields one row, with the number of tables repeated for each function. */
export function* runCountTables(
  fragment: CountTablesFragment,
  scan: Scan,
): Generator<Uint8Array | undefined> {
  const slice = new Slice();
  let count = 0;
  if (fragment.filter === undefined && fragment.tables.kind === 'children') {
    count = scan.childTableCount(fragment.tables.stableUid);
  } else {
    for (const filtered of tablesOfFragment(fragment, scan, slice))
      if (filtered === undefined) yield undefined;
      else count++;
  }
  const column: Vector = { kind: 'f64', data: new Float64Array([count]), nullCount: 0 };
  yield encodeBatch({ rows: 1, columns: Array.from({ length: fragment.functions }, () => column) });
}
