export { ARBITRATOR, NO_REPLICA } from './core/types.ts';
export type {
  Config,
  ConfigAt,
  ConfigChange,
  CoreOptions,
  CoreStart,
  HardState,
  Refusal,
  RefusalReason,
  ReplicaId,
  Role,
} from './core/types.ts';
export type { Input, Output } from './core/step-types.ts';
export { votersAndStandby, replicas } from './core/config.ts';
export { epochOf } from './core/epoch.ts';
export { ReplicaCore } from './core/core.ts';
export type { PeerView } from './core/core.ts';
export type { Message } from './messages/message.ts';
export { Arbitrator } from './driver/arbitrator.ts';
export { stateFileCorruption, bootstrapReplica, hasReplica } from './driver/bootstrap-replica.ts';
export type { InitialState } from './driver/bootstrap-replica.ts';
export { forgetCutTail, saveCutTail } from './driver/replica-state.ts';
export { CUT_TAIL_WAIT_MS } from './core/cut-tail.ts';
export { inspectReplica, replicaIdIn } from './driver/inspect-replica.ts';
export { orderTakeOver } from './driver/take-over.ts';
export { refusalError } from './driver/refusal-error.ts';
export type { Predecessor } from './driver/predecessor-watch.ts';
export { Replica } from './driver/replica.ts';
export type { Core, ReplicaOptions, ReplicaServices } from './driver/replica-services.ts';
export type {
  KeptFile,
  RefillMachine,
  SnapshotFile,
  SnapshotSource,
  PreparedInstall,
  StagedFile,
  StateMachine,
  Supply,
} from './driver/state-machine.ts';
export { Bandwidth } from './snapshot/bandwidth.ts';
export type { MetPeer, PeerLevels } from './transport/peer-levels.ts';
export { Transport } from './transport/transport.ts';
export type { PeerAddress } from './transport/peer.ts';
export type { SendLane } from './transport/send-queue.ts';
export { MAX_FRAME_BYTES, transportTiming } from './transport/limits.ts';
export type { IdleCore } from './core/idle.ts';
export { isSilence } from './transport/liveness.ts';
export { TICKET_BYTES, threadName, type LinkThread, type Preamble } from './transport/preamble.ts';
export type { LinkCredentials } from './transport/thread-endpoint.ts';
export { ThreadLinks } from './transport/thread-links.ts';
export type {
  LinkHandler,
  LinkSettings,
  ThreadLink,
  ThreadOffer,
} from './transport/thread-links.ts';
