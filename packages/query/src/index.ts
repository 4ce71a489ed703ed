/** Planning and running of SELECT: bind, split, operators, functions, merge. */
export type {
  BlockCursor,
  ColumnStats,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
  TagTest,
} from './scan.ts';
export { TABLE_NAME } from './scan.ts';
export { spellingsOf } from './plan/where.ts';
export { KnownPlans } from './plan/known-plans.ts';
export { planInSteps, planSelect } from './plan/plan-select.ts';
export type {
  Listing,
  MergeSpec,
  PlanColumn,
  PlanEnvironment,
  PlanTable,
  PlanTarget,
  QueryPlan,
} from './plan/metadata.ts';
export type { Fragment } from './plan/fragment.ts';
export { runFragment } from './exec/run-fragment.ts';
export { mergeResults } from './exec/merge-results.ts';
export { mayMergeAtOnce, mergeAtOnce } from './exec/merge-at-once.ts';
export { runPlan } from './exec/run-plan.ts';
export type { PlanHost } from './exec/plan-host.ts';
export { planStream } from './plan/plan-stream.ts';
export type { StreamPlan } from './plan/plan-stream.ts';
export type { WindowCutter } from './operators/window-cutter.ts';
export { planDelete } from './plan/plan-delete.ts';
export type { DeletePlan } from './plan/plan-delete.ts';
export { explainPlan } from './plan/explain.ts';
export { decodeCounts } from './exec/counting-scan.ts';
export type { ScanCounts } from './exec/counting-scan.ts';
export { Pattern } from './scalar/pattern.ts';
export { stringVector } from './functions/cells.ts';
