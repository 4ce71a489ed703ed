import { Account, boundedSteps } from '@tdnode/common';
import type { CountedFragment, ScanningFragment } from '@tdnode/contracts';
import { runRollups } from './run-rollups.ts';
import type { Scan } from '../../scan.ts';
import { withComputed } from '../scan/computing-scan.ts';
import { CountingScan, encodeCounts } from '../scan/counting-scan.ts';
import { RescaledScan } from '../scan/rescaled-scan.ts';
import { QueryMemory } from '../host/query-memory.ts';
import { runAggregate } from './run-aggregate.ts';
import { runInterp } from './run-interp.ts';
import { runOrdered } from './run-ordered.ts';
import { runRows } from './run-rows.ts';
import { runSeries } from './run-series.ts';
import { runSupertables } from './run-supertables.ts';
import { runCountTables, runTags } from './run-tags.ts';
import { runTop, topOf } from './run-top.ts';
import { withShortBlocks } from '../scan/short-blocks.ts';

/** `runFragment` with its account bound. */
export type RunFragment = (
  fragment: ScanningFragment,
  source: Scan,
) => Generator<Uint8Array | undefined>;

/**
 * Runs a fragment over a scan. Yields encoded batches, ready to be transferred, and undefined after
 * each time slice of about a millisecond. `return()` closes all cursors.
 */
export function* runFragment(
  work: ScanningFragment,
  source: Scan,
  account = new Account(),
): Generator<Uint8Array | undefined> {
  const { memoryBudgetBytes } = work.kind === 'counted' ? work.fragment : work;
  using memory = new QueryMemory(memoryBudgetBytes, account);
  yield* boundedSteps('evaluating a row', run(work, source, memory));
}

function run(
  work: ScanningFragment,
  stored: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  const source =
    'tables' in work && work.rescaling !== undefined
      ? new RescaledScan(stored, work.rescaling, work.tables)
      : stored;
  const scan =
    'scan' in work
      ? withComputed(withShortBlocks(source, work), work.scan.columns, work.filter, true)
      : source;
  switch (work.kind) {
    case 'rows': {
      const top = topOf(work);
      if (top !== undefined) return runTop(work, top, scan, memory);
      return work.order === 'time' ? runOrdered(work, scan, memory) : runRows(work, scan, memory);
    }
    case 'counted':
      return runCounted(work, scan, memory);
    case 'supertables':
      return runSupertables(work, scan);
    case 'tags':
      return runTags(work, scan, memory);
    case 'count-tables':
      return runCountTables(work, scan);
    case 'aggregate':
      if (work.rollups !== undefined)
        return runRollups(work, { rows: scan, states: source }, memory);
      return work.interp === undefined
        ? runAggregate(work, scan, memory)
        : runInterp(work, work.interp, { scan, memory });
    case 'series':
      return runSeries(work, scan);
  }
}

function* runCounted(
  { fragment }: CountedFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  const counting = new CountingScan(scan);
  yield* run(fragment, counting, memory);
  yield encodeCounts(counting.counts());
}
