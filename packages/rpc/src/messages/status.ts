/**
 * The heartbeat (services/cluster-status.ts says what its fields mean). A dnode that never joined says id 0 and an
 * empty cluster id: that is how joining works. Also the way in which a dnode of a foreign cluster, or one that
 * dialled a wrong name, reaches a handler, so that `show dnodes` can say why it is refused.
 */
import { endPoint, sqlDialect, vgId, vnodeConfig } from '../codec/service-shapes.ts';
import {
  bool,
  count,
  f64,
  list,
  oneOf,
  optional,
  struct,
  text,
  u8,
  union,
  withLater,
  type Shape,
} from '../codec/shape.ts';
import { DNODES_MAX } from '../services/cluster-status.ts';
import type {
  ClusterParameters,
  DnodeAddress,
  DnodeRole,
  HostLoad,
  ReplicaRole,
  StatusAnswer,
  StatusReport,
  VgroupMembers,
  VnodeCommand,
  VnodeReport,
} from '../services/cluster-status.ts';
import { STREAM_ERROR_CHARACTERS } from '../services/stream.ts';
import type {
  StreamDefinition,
  StreamOptions,
  StreamRun,
  StreamsReport,
} from '../services/stream.ts';
import type { VnodeConfig } from '../services/vnode-service.ts';
import { defineCall } from './call.ts';
import { damageReport } from './damage-report.ts';

const MAX_VNODES = 65_536;
const MAX_REPLICAS = 16;
const SENTENCE_BYTES = 2048;
const ID_BYTES = 64;
const MAX_STREAMS = 65_536;
const NAME_BYTES = 256;
/** As `create table … as select` takes it. */
const STREAM_SQL_BYTES = 16_384;

const members = struct<VgroupMembers>({
  version: count,
  voters: list(count, MAX_REPLICAS),
  learners: list(count, MAX_REPLICAS),
});

const anyVgId = vgId as unknown as Shape<number>;

/** One vnode. */
export const vnodeReport = struct<VnodeReport>({
  vgId: anyVgId,
  replicaId: count,
  role: oneOf<ReplicaRole>('master', 'slave', 'syncing', 'unsynced', 'offline'),
  term: count,
  version: count,
  tables: count,
  rows: count,
  points: count,
  storage: count,
  optionsHash: optional(f64),
  lastChange: optional(count),
  members: optional(members),
  damage: optional(text(SENTENCE_BYTES)),
  damaged: optional(damageReport),
});

const command = union<VnodeCommand>({
  create: struct<{ config: VnodeConfig; life: number }>({ config: vnodeConfig, life: count }),
  alter: struct<{ config: VnodeConfig }>({ config: vnodeConfig }),
  drop: struct<{ vgId: number }>({ vgId: anyVgId }),
});

const parameters = struct<ClusterParameters>({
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

const stream = struct<StreamDefinition>({
  id: text(ID_BYTES),
  uid: f64,
  db: text(NAME_BYTES),
  table: text(NAME_BYTES),
  user: text(NAME_BYTES),
  sessionDb: optional(text(NAME_BYTES)),
  timezone: text(NAME_BYTES),
  dialect: sqlDialect,
  created: f64,
  sql: text(STREAM_SQL_BYTES),
  options: optional(
    struct<StreamOptions>({
      name: text(NAME_BYTES),
      fillsHistory: bool,
      watermarkMs: optional(f64),
    }),
  ),
});

const streamRun = struct<StreamRun>({
  uid: f64,
  ranAt: f64,
  elapsedUs: f64,
  cycles: f64,
  lagMs: f64,
  isFailing: bool,
  error: text(STREAM_ERROR_CHARACTERS * 3),
  errorAt: f64,
});

const streamsReport = struct<StreamsReport>({
  hash: f64,
  runs: list(streamRun, MAX_STREAMS),
});

const report = struct<StatusReport>({
  dnodeId: count,
  endPoint,
  clusterId: text(ID_BYTES),
  version: text(ID_BYTES),
  cores: count,
  role: u8 as unknown as Shape<DnodeRole>,
  load: struct<HostLoad>({ cpu: f64, memory: f64, disk: f64, bandwidth: f64 }),
  parameters,
  vnodes: list(vnodeReport, MAX_VNODES),
  streams: optional(streamsReport),
});

const addresses = list(struct<DnodeAddress>({ dnodeId: count, endPoint }), DNODES_MAX);
const detail = struct<{ detail: string }>({ detail: text(SENTENCE_BYTES) });

type Welcome = Omit<Extract<StatusAnswer, { kind: 'welcome' }>, 'kind'>;

const answer = union<StatusAnswer>({
  welcome: withLater<Welcome, 'featureLevel'>(
    struct<Omit<Welcome, 'featureLevel'>>({
      dnodeId: count,
      clusterId: text(ID_BYTES),
      dnodes: addresses,
      mnodes: addresses,
      mnodeId: count,
      commands: list(command, MAX_VNODES),
      streams: optional(list(stream, MAX_STREAMS)),
    }),
    'featureLevel',
    count,
  ),
  unknown: detail,
  refused: struct<{ reason: string; detail: string }>({
    reason: text(SENTENCE_BYTES),
    detail: text(SENTENCE_BYTES),
  }),
  dropped: detail,
});

export const status = defineCall<StatusReport, StatusAnswer>({
  name: 'mnode.status',
  request: report,
  response: answer,
  isIdempotent: true,
  cluster: 'any',
  lane: 'control',
  maxBytes: 32 * 1024 * 1024,
  deadlineMs: 3_000,
});
