export { openMnode } from './mnode.ts';
export type { Mnode, MnodeOptions } from './mnode-face.ts';
export { MNODE_TICK_MS, MNODE_VGID } from './sdb/replication.ts';
export type { MnodeReplication } from './sdb/replication.ts';
export type { DnodeInfo } from './cluster/cluster-context.ts';
export { defaultMnodeConfig } from './config.ts';
export type { MnodeConfig } from './config.ts';
export { defaultParameters } from './cluster/parameters.ts';
export type { OfflineReason } from './cluster/parameters.ts';
export type { StreamRuns } from './cluster/stream-runs.ts';
export type { PlacementConfig } from './allocate/placement.ts';
export { encodeCheckpoint } from './sdb/checkpoint.ts';
export { SEGMENT_FORMAT_2_LEVEL, type SdbRecord } from './sdb/records.ts';
export { toldVersion } from './sdb/known-kinds.ts';
export { lostVgroup } from './sdb/refusals.ts';
export { EarlyCheckpoint } from './sdb/early-checkpoint.ts';
export { Sdb } from './sdb/sdb.ts';
export { checkMnode, readVnodeConfigs, repairMnode } from './sdb/integrity.ts';
export type { UsedIds } from './sdb/integrity.ts';
export { hashPassword, readHash, writeHash } from './auth/password.ts';
export type { PasswordHash } from './auth/password.ts';
export { PASSWORD_BYTES_MAX } from './catalog/users.ts';
export type { BackupAge } from './backup/backups.ts';
export type { BackupConfig } from './config.ts';
export { ALERT_TEXT_BYTES } from './alerts/alert-rules.ts';
export { MESSAGE_EVENTS, type AlertStore, type AlertTransition } from './alerts/alert-store.ts';
export { alertKey, sizeOfAlert } from './sdb/alert-state.ts';
export type {
  AlertEvent,
  AlertMessage,
  AlertOrigin,
  AlertRule,
  AlertSeries,
} from './sdb/alert-state.ts';
