export { StreamRunner } from './stream-runner.ts';
export type { RunTransfer, TransferCounts, TransferRun } from './transfer-run.ts';
export { TransferRunner } from './transfer-runner.ts';
