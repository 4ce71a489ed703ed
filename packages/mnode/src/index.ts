export { openMnode } from './mnode.ts';
export type { Mnode, MnodeOptions } from './mnode-api.ts';
export { MNODE_TICK_MS, MNODE_VGID } from './sdb/replication.ts';
export type { MnodeReplication } from './sdb/replication.ts';
export { defaultMnodeConfig } from './config.ts';
export type { MnodeConfig } from './config.ts';
export { defaultParameters } from './cluster/parameters.ts';
export { MONITOR_DATABASE } from './cluster/monitor-replicas.ts';
export { lostVgroup, outageRemedy } from './sdb/refusals.ts';
export { EarlyCheckpoint } from './sdb/early-checkpoint.ts';
export { Sdb } from './sdb/sdb.ts';
export { checkMnode, readLoneCluster, readVnodeConfigs, repairMnode } from './sdb/integrity.ts';
export type { LoneCluster } from './sdb/lone-cluster.ts';
export { hasMnodeFiles } from './sdb/sdb.ts';
export { hashPassword, passwordProblem, readHash, writeHash } from './auth/password.ts';
export type { PasswordHash } from './auth/password.ts';
export { ALERT_TEXT_BYTES } from './alerts/alert-rules.ts';
export { MESSAGE_EVENTS, type AlertStore, type AlertTransition } from './alerts/alert-store.ts';
export { alertKey, sizeOfAlert } from './sdb/alert-state.ts';

// For package jobs, which works on the leader's state.
export { planNewVgroups, type VgroupsRequest } from './allocate/new-vgroups.ts';
export { leastReplicas } from './allocate/replicas.ts';
export { NO_SPLITS, forecast, splitsInto } from './balance/forecast.ts';
export { Outlook } from './balance/outlook.ts';
export { rewritesOf, splitRoomText } from './balance/split-space.ts';
export { isSpread, spreadRecords } from './sdb/spread.ts';
export { alterDatabase, dbByName, done, requireFreeDbName } from './catalog/databases.ts';
export { requireNoCopy } from './catalog/drop-vgroup.ts';
export { checkTableName, nameTaken, tableMeta } from './catalog/tables.ts';
export { vnodeConfig } from './cluster/cluster-context.ts';
export {
  allVgroups,
  replicasLeaderFirst,
  dnodesWithDiskSpace,
  findVgroup,
  leaderOf,
  unavailabilityOf,
  type ClusterView,
} from './cluster/view.ts';
export {
  commit,
  requireLevel,
  requireSuperRight,
  requireUser,
  stateOf,
  type Context,
} from './context.ts';
export { LogHolds } from './delivery/log-holds.ts';
export { changeRecord, marksRecord } from './delivery/marks.ts';
export type { InflowView } from './inflows/inflow-views.ts';
export type { DatabaseRisk } from './risks/risk.ts';
export { missingReplicas, type ClusterHealth } from './cluster/health.ts';
export { type BackupAge, type BackupTargetState, type JobService } from './job-service.ts';
export { feedRecords } from './sdb/apply-feed.ts';
export { applyRecord } from './sdb/apply.ts';
export { BatchReader, decodeBatch, encodeBatch } from './sdb/batch.ts';
export { checkKeep, newOptions } from './catalog/db-options.ts';
export { lastChangeOf, schemaChange, type SchemaDefinition } from './sdb/change-queue.ts';
export {
  NO_MARKS,
  emptyDb,
  isHidden,
  shownVgroups,
  schemaOfTable,
  ownKeepOf,
  type DbState,
  type SchemaState,
  type VgroupState,
} from './sdb/db-state.ts';
export {
  databaseRecords,
  fillRecord,
  commentRecords,
  creatorRecords,
  expiryRecords,
  ttlRecords,
  schemaRecords,
  streamRecords,
  userRecords,
} from './sdb/definitions.ts';
export { childName, childPrefix } from './sdb/renamed-children.ts';
export { FreeNames } from './sdb/free-names.ts';
export { FrozenRecords } from './sdb/frozen-records.ts';
export { OWN_SCHEMA } from './pages/table-groups.ts';
export type { TableCursor, TableFilter, TableList } from './pages/table-list.ts';
export { sortedUidsOf } from './pages/uid-order.ts';
export { inflowResetRecords, restoredCopyRecords } from './pipes/restored-copies.ts';
export { renumberedCopies } from './sdb/copies.ts';
export { emptyFeed, type FeedState } from './sdb/feed-state.ts';
export { describeGrace, withNewGrace } from './expiry/size-grace.ts';
export { notReady } from './sdb/refusals.ts';
export { scratchStateInSlices } from './sdb/scratch.ts';
export { levelInForce } from './sdb/state.ts';
export { rollupAgainstSplit, rollupsOf, userTableCount } from './sdb/rollups.ts';
export { storedIn, storedStatements, type StoredEntry } from './sdb/stored-statements.ts';
export {
  TABLES_PER_RECORD,
  moveTablesRecords,
  putTablesRecords,
  setChangesRecords,
} from './sdb/bounded-records.ts';
export { type VgroupPlace } from './sdb/vgroup-index.ts';
export { bigint, float, int, rowsResult, text, time, type Cell } from './show/rows.ts';
export { shownDatabases } from './sdb/stranded.ts';
export { restoredTableRecords } from './streams/restored-tables.ts';
export { movedView, movedViewRecord } from './views/moved-view.ts';
export type { SettingsHost } from './settings/settings-host.ts';
export { restoredTransfer } from './transfers/source-sessions.ts';
export { keptColumnChanges } from './sdb/kept-columns.ts';
export { grantRecords } from './catalog/grants.ts';
export { conditionOfGrant } from './rights/grant-conditions.ts';
export { coversSameRows, objectNamed, objectOfGrant } from './sdb/table-grants.ts';
export type { SdbState } from './sdb/state.ts';
export { provesDefaultPassword } from './auth/scram-logins.ts';
export { withMigration } from './migrations/returned-state.ts';
