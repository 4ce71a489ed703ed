export { ARBITRATOR, NO_REPLICA, NO_IN_SYNC } from './core/types.ts';
export type {
  Config,
  ConfigAt,
  ConfigChange,
  CoreOptions,
  CoreStart,
  HardState,
  InSyncSet,
  LogView,
  Refusal,
  RefusalReason,
  ReplicaId,
  Role,
} from './core/types.ts';
export type { AppendRange, Input, Output, InternalEntry } from './core/step-types.ts';
export { votersAndStandby, replicas } from './core/config.ts';
export { epochOf } from './core/epoch.ts';
export { ReplicaCore } from './core/core.ts';
export type { PeerView } from './core/core.ts';
export { ArbitratorCore, NEW_ARBITRATOR_STATE } from './core/arbitrator.ts';
export type { ArbitratorInput, ArbitratorOutput, ArbitratorState } from './core/arbitrator.ts';
export { decodeConfig, encodeConfig } from './core/config-codec.ts';
export { decodeMessage, encodeMessage } from './messages/codec.ts';
export type { Message, MessageKind } from './messages/message.ts';
export { PROTOCOL_VERSION } from './messages/version.ts';
export { Arbitrator } from './driver/arbitrator.ts';
export type { ArbitratorServices } from './driver/arbitrator.ts';
export { stateFileCorruption, bootstrapReplica, hasReplica } from './driver/bootstrap-replica.ts';
export type { InitialState } from './driver/bootstrap-replica.ts';
export { inspectReplica, replicaIdIn } from './driver/inspect-replica.ts';
export type { ReplicaSummary } from './driver/inspect-replica.ts';
export { orderTakeOver } from './driver/take-over.ts';
export { SupersededError, refusalError } from './driver/refusal-error.ts';
export { InternalRecordType } from './driver/replica-log.ts';
export { Replica } from './driver/replica.ts';
export type { Core, ReplicaOptions, ReplicaServices } from './driver/replica-services.ts';
export type {
  KeptFile,
  RefillMachine,
  SnapshotFile,
  SnapshotSource,
  StagedFile,
  StateMachine,
  Supply,
} from './driver/state-machine.ts';
export { Bandwidth } from './snapshot/bandwidth.ts';
export { Transport } from './transport/transport.ts';
export type { FrameListener, PeerEvent, TransportOptions } from './transport/transport.ts';
export type { PeerAddress } from './transport/peer.ts';
export type { SendLane } from './transport/send-queue.ts';
export { transportTiming } from './transport/limits.ts';
