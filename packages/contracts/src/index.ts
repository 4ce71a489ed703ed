export * from './call.ts';
export * from './announce-tags.ts';
export * from './changes.ts';
export * from './failure.ts';
export type * from './fragment/condition.ts';
export { NO_INPUT, TIME_INPUT, fragment as fragmentShape } from './fragment/fragment.ts';
export type * from './fragment/fragment.ts';
export * from './fragment/function-names.ts';
export type * from './fragment/operators.ts';
export type * from './fragment/program.ts';
export * from './fragment/runnable.ts';
export type * from './fragment/window.ts';
export * from './levels.ts';
export * from './limits.ts';
export type * from './records/alerts.ts';
export type * from './records/cluster.ts';
export type * from './records/databases.ts';
export type * from './records/drops.ts';
export * from './records/record.ts';
export type * from './records/rollups.ts';
export type { StreamState } from './records/streams.ts';
export * from './records/stream-sources.ts';
export type * from './records/transfers.ts';
export { MAX_VIEWS, type ViewDefinition } from './records/views.ts';
export type {
  RetaggedTable,
  UndoEffect,
  CopyRange,
  UndoRemainder,
  Undoable,
  Unlisted,
} from './records/undo.ts';
export type * from './records/users.ts';
export type * from './records/vgroups.ts';
export { RecordType, unknownRecord } from './record-type.ts';
export * from './service.ts';
export * from './services/catalog.ts';
export type { SizeCut } from './records/databases.ts';
export {
  MAX_CUT_SCHEMAS,
  MAX_ROW_BINS,
  NEWEST_SHARE,
  OPEN_LOAD_MS,
  type CutSchema,
  type CutSearch,
  type OldestRows,
  type RowBin,
} from './services/oldest-rows.ts';
export { UsageOwner, type DiskUsage } from './services/disk-usage.ts';
export * from './services/dnode-commands.ts';
export * from './services/dnode-operations.ts';
export * from './services/feed-events.ts';
export * from './services/feed-position.ts';
export * from './services/feed-read.ts';
export * from './services/feed.ts';
export * from './services/inflows.ts';
export * from './records/inflows.ts';
export * from './services/pipes.ts';
export * from './records/pipes.ts';
export * from './services/images.ts';
export * from './services/joining.ts';
export * from './services/mnode-service.ts';
export * from './services/rollups.ts';
export * from './services/row-write.ts';
export * from './services/sql.ts';
export * from './services/status.ts';
export {
  HOLDINGS_PER_KIND,
  PURPOSES,
  PURPOSE_NAMES,
  VNODE_PURPOSES,
} from './services/disk-space.ts';
export type {
  AccountReport,
  DiskHorizon,
  DiskUse,
  Holding,
  VnodeSpace,
} from './services/disk-space.ts';
export * from './services/streams.ts';
export * from './table-memory.ts';
export * from './services/transfers.ts';
export * from './services/undo.ts';
export * from './services/vnode-config.ts';
export type * from './services/vnode-state.ts';
export * from './services/vnode.ts';
export {
  precision as precisionShape,
  sqlType as sqlTypeShape,
  schema as schemaShape,
  tagValue,
  tagList,
  tagValues,
  uids as uidList,
  sqlDialect,
} from './values.ts';
export type { StoredJob } from './records/jobs.ts';
export type { FeedKeep, ResultColumn } from './values.ts';
export * from './stored-statement.ts';
export * from './tag-hash.ts';
export * from './encoded-tags.ts';
export { EncodedTables, type NewTable, type NewTableRows } from './new-tables.ts';
export { ANY_VALUE, encodedValueHash, tagValueHash, valueHashOf } from './tag-value-hash.ts';
export * from './services/directory.ts';
export type { StoredSetting, StoredSettings } from './records/settings.ts';
export {
  ANNOUNCED_COL_ID,
  NO_SOURCE_ID,
  asideName,
  asideSuffix,
  forgottenRenameText,
  type CopiedField,
  type Copy,
  type CopyOwner,
} from './records/copies.ts';
export * from './services/copies.ts';
export { rightsChecked, type RightsChecked } from './services/rights-checked.ts';
