export type { AnswerColumn, RequestContext, SqlResult, SqlService } from './sql-service.ts';
export { Coordinator } from './coordinator.ts';
export type { CoordinatorOptions } from './coordinator.ts';
export { isForeignForm, isFromBrowser } from './browser.ts';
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
export { StreamRunner } from './streams/stream-runner.ts';
export type { StreamRunnerOptions } from './streams/stream-runner.ts';
export type {
  WebAnswer,
  WebRequest,
  WebRoute,
  WebSocketListener,
  WebSocketPeer,
  WebSocketRoute,
} from './web-route.ts';
export { isStale } from './refusals.ts';
export { Submission } from './submission.ts';
export type { VgroupSubmit } from './submission.ts';
export { requireWriteTo } from './rights.ts';
export { Stop } from './stop-signal.ts';
export type { StopSignal } from './stop-signal.ts';
export { ThirdGeneration } from './third-generation.ts';
