export type {
  SqlResultColumn,
  GeneratedSqlContext,
  RequestContext,
  SqlResult,
  SqlService,
} from './sql-service.ts';
export { Coordinator } from './coordinator.ts';
export type { CoordinatorOptions } from './coordinator-options.ts';
export type { DataService, QueryResult } from './data-service.ts';
export { firstColumnStrings } from './select/first-column-strings.ts';
export { Audit } from './access/audit.ts';
export { recordedText } from './access/recorded-text.ts';
export type { MergePort } from './merge/merge-port.ts';
export type { FromMerge } from './merge/protocol.ts';
export { MergeService } from './merge/merge-service.ts';
export { MergeThreads } from './merge/merge-threads.ts';
export { RunningWork } from './sessions/running-work.ts';
export { contextWith } from './sessions/sessions.ts';
export { CurrentDatabases } from './sessions/current-databases.ts';
export type { DatabaseChoice } from './sessions/current-databases.ts';
export type { StatementEvent } from './sessions/observe.ts';
export { statementKinds } from './statements/statement-kind.ts';
export type { StatementKind } from './statements/statement-kind.ts';
export { SERIES_KEY_MAX, PointBatch } from './write/points/point-batch.ts';
export type { ReadKey, Refusal } from './write/points/point-batch.ts';
export { POINT_DATABASE_KEEP, POINT_DATABASE_OPTIONS } from './write/points/point-catalog.ts';
export type { PointsWritten, ReadPoints } from './write/points/point-source.ts';
export type { PointCounts } from './write/points/point-writer.ts';
export {
  childTableName,
  seriesKey,
  writeSeriesKey,
  type SeriesKey,
} from './write/points/series-key.ts';
export {
  PLACEHOLDER_TAG,
  POLICY_TAG,
  isDefaultPolicy,
  qualifiedName,
  sentName,
  withoutDots,
} from './write/points/stored-names.ts';
export type { FieldColumn } from './write/rows/field-column.ts';
export { kindOf, type FieldKind } from './write/rows/field-kind.ts';
export type { MeasurementRows } from './write/rows/measurement-rows.ts';
export type { TagInput } from './write/tables/bind-columns.ts';
export { TimeLimits } from './write/rows/check-rows.ts';
export { literalOfValue, type Source } from './copy/convert-values.ts';
export type { WriteTarget } from './catalog/write-targets.ts';
export { RepeatedTimes, differingRowsMessage } from './copy/repeated-times.ts';
export type { Repeat } from './copy/row-digests.ts';
export { ResultMapping, TABLES_PER_WRITE } from './copy/result-mapping.ts';
export { isPermanent } from './write/write-errors.ts';
export type * from './feed/feed-types.ts';
export type { SubscriptionStart } from './feed/subscription.ts';
export type { AlertRows } from './alerts/plan-alert.ts';
export type { TableAccess, TableTags, TagValues } from './tables/table-access.ts';
export { permanentReason, type SchemaState, type WantedTable } from './tables/ensure-schema.ts';

// For the packages `streams` and `pipes`, which read like a coordinator.
export * from './tables/table-reader.ts';
export { RowsHash } from './tables/rows-hash.ts';
export { pipeSource } from './feed/feed-source.ts';
export { TopicReader } from './feed/topic-reader.ts';
export { Waker } from './feed/waker.ts';
export { tabulate, type TabulatedColumn } from './select/tabulate.ts';
export { framesOf } from './select/read-supertables.ts';
export { StatementQuarantine } from './sessions/statement-quarantine.ts';
export {
  boundsOf,
  fetchFeedHeader,
  isTransient,
  positionIn,
  startOffsets,
} from './feed/feed-requests.ts';
export { NOT_READ, endOffsets, vgroupsOf } from './feed/table-offsets.ts';
export { readScalarNumber, readScalarTime, storedTime } from './select/scalar-query.ts';
export { pickRows } from './select/pick-rows.ts';
export { requireStreamRights } from './access/rights.ts';
export { executeSelect, planEnvironmentOf, type SelectEnvironment } from './select/select.ts';
export { convertTag } from './write/rows/conversion.ts';
export { listViews } from './views/list-views.ts';
export { findCatalogTable, type CatalogEntry } from './system/postgres/pg-catalog.ts';
export { EXPLAIN_COLUMNS } from './select/explain.ts';
