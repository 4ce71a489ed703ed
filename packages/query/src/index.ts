/** Planning and running of SELECT: binder, logical plan, rules, physical plan, operators and functions. */
export type {
  BlockCursor,
  KeyOrder,
  KeyOrderCache,
  LatestRows,
  LatestSpec,
  RunBatch,
  Scan,
  ScanSpec,
  ScanTable,
  TableSets,
  TagTest,
} from './scan.ts';
export { TABLE_NAME } from './scan.ts';
export { spellingsOf } from './dialect/dialect-2-conditions.ts';
export { mergesTablesIn } from './dialect/dialects.ts';
export { isMixedSeriesRefusal } from './dialect/dialect-2.ts';
export {
  hasCutPivotNames,
  withCurrentPivotNames,
  type StoredCatalog,
} from './migrate/pivot-columns.ts';
export { PlanCache } from './plan/plan-cache.ts';
export { describeInSteps, planInSteps, planSelect } from './plan/plan-select.ts';
export { findMixingCall, mixedSeriesError, mixedSeriesWarning } from './plan/series-checks.ts';
export type { ResultRows } from './plan/plan-steps.ts';
export type {
  ListedColumn,
  Listing,
  PlanColumn,
  PlanEnvironment,
  PlanTable,
} from './types/metadata.ts';
export { inputsOf, isPassedThrough, branchesOfPlan, targetsOfPlan } from './physical/nodes.ts';
export type { PhysicalNode, PlanTarget, QueryPlan, SeriesCheck } from './physical/nodes.ts';
export { windowCutter } from './operators/window.ts';
export { windowOfRollup } from './rollup/fit.ts';
export { finalBefore, finalBeforeRemoval, type RemovedBefore } from './rollup/final-windows.ts';
export { cutoffOf, historyGaps, rawRowsFrom, type HistoryFacts } from './rollup/history-gaps.ts';
export { useRollups, type RollupEnvironment, type TableHistoryRead } from './rollup/use-rollups.ts';
export { noteUnusedRollups } from './rollup/unused-rollups.ts';
export { sumOrNull } from './functions/sum.ts';
export { runFragment, type RunFragment } from './exec/fragment/run-fragment.ts';
export { canMergeSynchronously, mergeSynchronously } from './exec/merge/merge-synchronously.ts';
export { isSmallSourceMarker, smallBytesOf } from './exec/part/small-source.ts';
export { runPart, type AsyncSlice, type PartServices } from './exec/part/run-part.ts';
export { distribute, hasWorkToMove, type DistributedPlan } from './distribute/distribute.ts';
export {
  findSpan,
  findUsefulSpan,
  onTables,
  tellsTablesApart,
  type TagQuestion,
  type TagSpan,
} from './distribute/tag-spans.ts';
export { groupTagsOf, identifyingTagsOf, overAllTables } from './distribute/series-questions.ts';
export { runPlan } from './exec/run-plan.ts';
export type { PlanHost } from './exec/host/plan-host.ts';
export { planGrantCondition } from './plan/plan-grant.ts';
export { filterOfTable, withinPermitted } from './operators/tag-filter.ts';
export { planIdentity, type ColumnIdentity } from './plan/plan-identity.ts';
export { planStream } from './plan/plan-stream.ts';
export type { RowWindowPlan, EdgeSelects, StreamPlan } from './plan/plan-stream.ts';
export type { StreamPartitions } from './plan/stream-partitions.ts';
export type { WindowCutter } from './operators/window-cutter.ts';
export { boundingRange, deletedRange, storedTable } from './plan/plan-delete.ts';
export { explainPlan, type TargetAnalysis } from './physical/explain.ts';
export { decodeMeasures, operatorsOf, sumOfMeasures } from './physical/measures.ts';
export type { Measures, TreeMeasures } from './physical/measures.ts';
export type { PlanObserver } from './exec/host/plan-host.ts';
export { decodeCounts } from './exec/scan/counting-scan.ts';
export { RequestPatterns } from './exec/host/request-patterns.ts';
export { QueryMemory } from './exec/host/query-memory.ts';
export { RowStore } from './exec/rows/row-store.ts';
export { ColumnBuilder } from './column-builder.ts';
export { stringVector } from './functions/cells.ts';
export { allFunctions, findFunction } from './functions/table.ts';
export { planSubscription, subscribedTable, wholeRowsFragment } from './plan/plan-subscription.ts';
export {
  concatBatches,
  concatColumn,
  sameRowsEnd,
  sliceBatch,
  takeBatch,
  takeRows,
} from './operators/vectors.ts';
export { MAX_TIME, MIN_TIME } from './types/all-time.ts';
export { finerTimesOf } from './types/finer-times.ts';
export { withTicks } from './exec/rows/result-ticks.ts';
export { hasAggregate } from './bind/syntax.ts';
export { isTickCount } from './bind/time-meaning.ts';
export { storedColumns } from './scalar/program.ts';
export { invalidInput } from './types/data-errors.ts';
export { Interval, US_PER_DAY } from './types/interval.ts';
export { readBoolean, readValue } from './scalar/postgres/read-value.ts';
export { floatText, postgresTexts } from './scalar/postgres/write-value.ts';
export { isTemporal } from './scalar/value-types.ts';
export type { PlanSteps } from './plan/plan-steps.ts';
export { chooseVgroups } from './physical/choose-vgroups.ts';
export { withoutPushDown } from './tuning/rule-switches.ts';
export * as thresholds from './tuning/thresholds.ts';
