export type { DnodeIdentity } from './identity.ts';
export { scheduleTakeOver, prepareTakeOver } from './take-over/take-over.ts';
export type { TakeOver } from './take-over/take-over.ts';
export type { ReadinessCheck } from './readiness.ts';
export { Dnode } from './service.ts';
export type { DnodeOptions } from './service.ts';
export { serveMnode } from './serve/serve-mnode.ts';
export type { DnodeHealth } from './dnode-health.ts';
export { VnodeExecutor, type VnodeState } from './vnode-executor.ts';
