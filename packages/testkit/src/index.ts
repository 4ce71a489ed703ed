export { MemoryFileSystem, type CrashOptions } from './fs/memory-file-system.ts';
export { CrashError, FaultyFileSystem } from './fs/faulty-file-system.ts';
export type { Fault, FileOperation } from './fs/faulty-file-system.ts';
export { SlowDisk, type SlowDiskOptions } from './fs/slow-disk.ts';
export { runScript } from './datadriven.ts';
export type { ScriptCommand } from './datadriven.ts';
export { pageDump } from './page-dump.ts';
export { assertNothingOpen } from './leaks.ts';
export { useCheapHashes, useRealHashes } from './cheap-hashes.ts';
export { closeAfterFile, closeLeftovers } from './leftovers.ts';
export { temporaryFolder } from './temporary-folder.ts';
export { FastClock } from './clocks/fast-clock.ts';
export { ManualClock } from './clocks/manual-clock.ts';
export type { TestClock } from './clocks/test-clock.ts';
export {
  ServerClient,
  NO_FAILOVER,
  WITH_POSTGRES,
  endPoint,
  isResponding,
  objectsOf,
  postSql,
  refusal,
  sql,
  type SqlResponse,
} from './server-client.ts';
export { isFull, skipUnless } from './tiers.ts';
export { matchesOutput, parseTutorial } from './tutorial.ts';
export type { Command, Step } from './tutorial.ts';
export { newCertificate, writeCertificate } from './certificate.ts';
export type { CertificateSettings } from './certificate.ts';
export { offeredProtocols } from './offered-protocols.ts';
export { LIMIT_MS, pause, repeatUntil, until, type Condition } from './wait.ts';
export { AWKWARD_COLUMNS, AWKWARD_ROWS } from './awkward-values.ts';
export { Dice, type Weighted } from './dice.ts';
export { expectEqualReplicas } from './check-replicas.ts';
export { MeterLoad, contentsOf, createMeters } from './meter-load.ts';
export { dnodeState, type DnodeState } from './dnode-state.ts';
export { expectChangesLikeSelects } from './conditions/changes.ts';
export { generateCondition } from './conditions/generate.ts';
export * as conditionTables from './conditions/tables.ts';
export { testLogsFolder } from './failure-log.ts';
export { FIXTURE_SETTINGS, RECORDED_SETTINGS, USERS_DEFAULTS } from './fixture-settings.ts';
