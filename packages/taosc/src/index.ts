export type {
  AnswerColumn,
  GeneratedSqlContext,
  RequestContext,
  SqlResult,
  SqlService,
} from './sql-service.ts';
export { Coordinator } from './coordinator.ts';
export type { CoordinatorOptions } from './coordinator.ts';
export type { Catalog } from './catalog.ts';
export type { DataService, QueryResult, WriteContext } from './data-service.ts';
export { firstTexts } from './first-texts.ts';
export { Audit } from './audit.ts';
export { recordedText } from './recorded-text.ts';
export { MergeThreads } from './merge/merge-threads.ts';
export { QueryRoom } from './merge/query-room.ts';
export type { RoomShare } from './merge/query-room.ts';
export { RunningWork } from './running-work.ts';
export { UseMemory } from './use-memory.ts';
export type { UseChoice } from './use-memory.ts';
export type { StatementEvent, StatementObserver } from './observe.ts';
export { statementKinds } from './statement-kind.ts';
export type { StatementKind } from './statement-kind.ts';
export { SERIES_KEY_MAX, PointBatch } from './write/points/point-batch.ts';
export type { ReadKey, Refusal } from './write/points/point-batch.ts';
export { POINT_DATABASE_KEEP, POINT_DATABASE_OPTIONS } from './write/points/point-catalog.ts';
export type { PointsWritten, ReadPoints } from './write/points/point-source.ts';
export type { PointCounts } from './write/points/point-writer.ts';
export { seriesKey, writeSeriesKey, type SeriesKey } from './write/points/series-key.ts';
export { PLACEHOLDER_TAG, qualifiedName, sentName } from './write/points/stored-names.ts';
export type { FieldColumn } from './write/rows/field-column.ts';
export { kindOf, type FieldKind } from './write/rows/field-kind.ts';
export type { MeasurementRows } from './write/rows/measurement-rows.ts';
export type { TagInput } from './write/tables/bind-columns.ts';
export { isPermanent } from './write/write-errors.ts';
export { Stop } from './stop-signal.ts';
export type { StopSignal } from './stop-signal.ts';
export { namedAsVersion3 } from './names-of-version3.ts';
export type * from './feed/feed-types.ts';
export type { SubscriptionStart } from './feed/subscription.ts';
export type { AlertColumn, AlertRows } from './alerts/plan-alert.ts';

// For the `streams` package, which reads and writes like a coordinator.
export { FatalStatements } from './fatal-statements.ts';
export { boundsOf, headOf } from './feed/feed-requests.ts';
export { NOT_READ, endOffsets, vgroupsOf } from './feed/table-offsets.ts';
export { oneCall, oneTime, storedTime } from './one-call.ts';
export { pickRows } from './pick-rows.ts';
export { requireStreamRights } from './rights.ts';
export { executeSelect, planEnvironmentOf, type SelectEnvironment } from './select.ts';
export { convertTag } from './write/rows/conversion.ts';
