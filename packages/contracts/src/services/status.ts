/**
 * The report that a dnode sends the mnode leader every `statusInterval`. The response repeats the
 * commands of dnode-commands.ts that the dnode has missed, so every command may arrive twice.
 */
import {
  advisory,
  count,
  f64,
  list,
  oneOf,
  optional,
  struct,
  text,
  trailing,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { call } from '../call.ts';
import { DNODES_MAX } from '../limits.ts';
import { checkedByte, endPoint } from '../values.ts';
import { streamDefinitions, streamsReport } from './streams.ts';
import { assignedTransfers, transfersReport } from './transfers.ts';
import { dnodeAddress, vnodeConfig } from './vnode-config.ts';
import { vnodeReport } from './vnode-state.ts';
import { accountReport, diskHorizon } from './disk-space.ts';

const MAX_VNODES = 65_536;
const MAX_SETTINGS = 1024;
const MAX_DISKS = 1024;
const message = text(2048);
const id = text(64);

/** taos.cfg's `role`: 0 any, 1 mnode only, 2 vnodes only. */
export const dnodeRole = checkedByte<0 | 1 | 2>('role', (role) => role <= 2);
export type DnodeRole = TypeOf<typeof dnodeRole>;

const settingValues = list(struct({ name: id, value: text(256) }), MAX_SETTINGS);

/** The version of the cluster's settings that a dnode uses, and their values in its taos.cfg. */
const settingsReport = struct({ version: f64, file: settingValues });
export type SettingsReport = TypeOf<typeof settingsReport>;

const sentSettings = struct({ version: f64, values: settingValues });
export type SentSettings = TypeOf<typeof sentSettings>;

/** Until the mnode stores the settings, these must be the same on every dnode. Times are in seconds. */
const parameters = struct({
  numOfMnodes: f64,
  balance: f64,
  mnodeEqualVnodeNum: f64,
  offlineThreshold: f64,
  statusInterval: f64,
  maxTablesPerVnode: f64,
  maxVgroupsPerDb: f64,
  arbitrator: text(256),
  timezone: text(256),
});
export type ClusterParameters = TypeOf<typeof parameters>;

/** Until the mnode stores the settings, the leader's values of these apply to all dnodes. */
const backupParameters = struct({
  backupWal: f64,
  backupWalInterval: f64,
  backupWalMaxSize: f64,
  backupInterval: f64,
  backupKeep: f64,
  dropGrace: f64,
});

/** How busy a host is, in percent. `disk` is 100 when less than `minimalDataDirGB` is free. */
const load = struct({ cpu: f64, memory: f64, disk: f64, bandwidth: f64 });
export type HostLoad = TypeOf<typeof load>;

/** The disk of one `dataDir`; see `DiskStatus`. */
const disk = struct({
  folder: text(4096),
  state: oneOf('ok', 'full', 'failed', 'stalled'),
  reason: message,
  totalBytes: f64,
  freeBytes: f64,
  errors: count,
  probeMs: f64,
  /** If several folders are on one file system, only the first has the account. */
  account: advisory(39, accountReport),
});
export type DiskReport = TypeOf<typeof disk>;

/** What decides whether a dnode would serve well as a leader. */
const fitness = struct({
  /** The dnodes to which it has no replication connection. */
  unreachable: list(count, DNODES_MAX),
  /** The share of the recent past in which its host did not let it run, from 0 to 1. */
  stalledShare: f64,
});
export type FitnessReport = TypeOf<typeof fitness>;

const report = struct({
  /** 0 if it has never joined a cluster. */
  dnodeId: count,
  endPoint,
  /** Empty if it has never joined a cluster. */
  clusterId: id,
  /** See `versionWithLevel`. */
  version: id,
  cores: count,
  role: dnodeRole,
  load,
  parameters,
  vnodes: list(vnodeReport, MAX_VNODES),
  /** Omitted if it neither runs nor accepts continuous queries. */
  streams: optional(streamsReport),
  transfers: advisory(36, transfersReport),
  disks: advisory(37, list(disk, MAX_DISKS)),
  /** taos.cfg's `zone`, in lower case. */
  zone: advisory(37, text(256)),
  settings: advisory(37, settingsReport),
  /** Omitted by the only dnode of a cluster. */
  fitness: advisory(38, fitness),
  /** The least that `minimalDataDirGB` asks of any of its disks, and its number of engine threads. */
  capacity: advisory(38, struct({ reserveBytes: f64, engines: count })),
  /** The `memoryLimit` that is in force. */
  memoryLimitBytes: advisory(40, f64),
});
export type StatusReport = TypeOf<typeof report>;

const command = union({
  create: variant(0, { config: vnodeConfig, life: count }),
  alter: variant(1, { config: vnodeConfig }),
  drop: variant(2, { vgId: count }),
});
export type VnodeCommand = TypeOf<typeof command>;

const addresses = list(dnodeAddress, DNODES_MAX);

/** The last version in the WAL of a vgroup's leader. */
const leaderVersion = struct({ vgId: count, version: count });
export type LeaderVersion = TypeOf<typeof leaderVersion>;

const response = union({
  welcome: variant(0, {
    dnodeId: count,
    clusterId: id,
    dnodes: addresses,
    /** The dnodes that have an mnode, the leader first. */
    mnodes: addresses,
    /**
     * The replica id of the mnode that this dnode must run, or 0 for none. An mnode of another
     * incarnation must stop.
     */
    mnodeId: count,
    commands: list(command, MAX_VNODES),
    /**
     * The continuous queries that this dnode must run. Omitted if they are the ones that it
     * reported.
     */
    streams: optional(streamDefinitions),
    /** Never sent. It keeps its place in the layout. */
    backup: advisory(36, backupParameters),
    /** Like `streams`, for sources and pipes. */
    transfers: advisory(36, assignedTransfers),
    /** For this dnode's replicas that are behind. One that has stopped cannot tell by itself. */
    leaderVersions: advisory(37, list(leaderVersion, MAX_VNODES)),
    /** Omitted if the dnode has reported this version. */
    settings: advisory(37, sentSettings),
    /** Why this dnode must fail its readiness check, if it must. */
    unreadiness: advisory(38, message),
    /** For this dnode's disks that are short. */
    horizons: advisory(39, list(diskHorizon, MAX_DISKS)),
    /** The cluster's committed feature level. */
    featureLevel: trailing(count),
  }),
  /** No `create dnode` has named this endpoint. It serves nothing, and keeps reporting. */
  unknown: variant(1, { detail: message }),
  /**
   * Its version or ids do not match the cluster's. It stays offline, logs why, and
   * keeps reporting.
   */
  refused: variant(2, { reason: message, detail: message }),
  /** It was dropped and may not rejoin with its old data. It exits with status 78. */
  dropped: variant(3, { detail: message }),
});
export type StatusResponse = TypeOf<typeof response>;

/**
 * The status report call. Dnodes of no cluster, or of another, may also call it: that is how they
 * join, and how `show dnodes` knows why one is rejected.
 */
export const status = call({
  name: 'mnode.status',
  request: report,
  response,
  isIdempotent: true,
  cluster: 'any',
  lane: 'control',
  maxBytes: 32 * 1024 * 1024,
  deadlineMs: 3_000,
});
