export { assert } from './errors/assert.ts';
export { bugCount, describeUnexpected, listenForBugs, reportIfBug } from './threads/bugs.ts';
export { BUG_LOG_PREFIX, logBugs } from './log/bug-log.ts';
export { BoundedCache } from './cache/bounded-cache.ts';
export { backoffMs, withJitter, type Backoff } from './retry/backoff.ts';
export { sleep } from './retry/sleep.ts';
export { waitAtMost } from './retry/wait-at-most.ts';
export { ErrorCode, errorHttpStatus } from './errors/codes.ts';
export {
  BoundedError,
  TaosError,
  invalidOperation,
  errorMessageOf,
  syntaxError,
  withHint,
  type TaosErrorOptions,
  reasonOf,
} from './errors/taos-error.ts';
export { CorruptionError, REPAIR_ADVICE } from './errors/corruption-error.ts';
export * from './types/sql-type.ts';
export * from './types/postgres-types.ts';
export type { LogicalType } from './types/logical-type.ts';
export {
  POSTGRES_0_3_DIALECT,
  POSTGRES_DIALECT,
  dialectName,
  dialectNamed,
  isPostgresDialect,
  isSqlDialect,
  isTdengineDialect,
  parseSqlDialect,
  type SqlDialect,
  type TdengineDialect,
} from './types/sql-dialect.ts';
export { JSON_BYTES_MAX, jsonTagOf } from './types/json-tag.ts';
export { holdsNumber, integerRangeOf, lengthAs, tickScaler } from './types/value-fit.ts';
export type { Exactness, IntegerRange, TickScaler } from './types/value-fit.ts';
export { overflowLabels } from './types/overflow-labels.ts';
export { unsupportedType } from './types/unsupported-types.ts';
export { INVALID_HEX, stringText, varbinaryOf, varbinaryText } from './types/varbinary.ts';
export type { Column, Precision, Schema, TableKind, TagValue } from './types/schema.ts';
export type { Term, VgId } from './types/ids.ts';
export {
  dnodeOf,
  isLaterIncarnation,
  incarnationOf,
  nextIncarnation,
  replicaIdOf,
} from './types/replica-id.ts';
export {
  BATCH_BYTES,
  MAX_BATCH_ROWS,
  batchBytes,
  batchRows,
  f64Vector,
  isNullString,
  vectorValue,
} from './block/vector.ts';
export type {
  Batch,
  CodedColumn,
  F64Vector,
  I64Vector,
  StrVector,
  Vector,
} from './block/vector.ts';
export type {
  BatchRuns,
  BlockCursor,
  ColumnStats,
  LatestRows,
  RunBatch,
  BlockSummary,
  NeedsRows,
  ScanBlock,
  ValueRange,
} from './block/scan-block.ts';
export { TextSlots } from './block/text-slots.ts';
export { decodeBatch, decodeOwnBatch, encodeBatch } from './block/batch-codec.ts';
export { ValueHash } from './block/value-hash.ts';
export {
  ColumnForm,
  SHARED_VALUE_BYTES,
  bySchema,
  readGroups,
  readSubmit,
  someSubmitGroup,
  summarizeSubmit,
} from './block/submit.ts';
export type { PayloadGroup, SubmitColumn, SubmitGroup, SubmitSummary } from './block/submit.ts';
export {
  SUBMIT_MARK_BYTES,
  isMarkAt,
  markSubmit,
  readMark,
  withWriteId,
  type WriteId,
} from './block/submit-mark.ts';
export type { MergeTarget, SubmitMark, SubmitMode } from './block/submit-mark.ts';
export { trailerOf, withTagHashes } from './block/submit-trailer.ts';
export { SubmitWriter, encodeSubmit } from './block/submit-writer.ts';
export type { SubmitColumnSource } from './block/submit-writer.ts';
export { cellAt, cellBytes, writeCells, type Cell } from './block/cells.ts';
export {
  DISCARDED_HEADER,
  MAX_COMBINED_BYTES,
  duplicateRuleOf,
  updateWithin,
  type DuplicateOptions,
  type DuplicateRule,
  type SubmitRule,
} from './block/duplicate-rule.ts';
export { OmittedValues, type OrderedRows } from './block/omitted-values.ts';
export { digestBytes, digestNumber, digestText, digestWord } from './block/digest.ts';
export { cutTimeReason, mergedOrder, orderByTime, type EarlierRows } from './block/time-order.ts';
export { firstRegularRow } from './block/regular-times.ts';
export { nativeValues } from './block/native-values.ts';
export { ByteReader } from './bytes/byte-reader.ts';
export { ByteWriter } from './bytes/byte-writer.ts';
export { copyBytes } from './bytes/copy-bytes.ts';
export { grown } from './bytes/grown.ts';
export { POWERS_OF_TEN, SAFE_DIGITS, readDecimal } from './bytes/decimal.ts';
export type { FileHandle, FileSystem, OpenMode } from './fs/file-system.ts';
export { nodeFileSystem } from './fs/node-file-system.ts';
export type { FileFinding, RepairReport } from './fs/file-finding.ts';
export { replaceFile } from './fs/replace-file.ts';
export { copyAside, copyFile, setAside } from './fs/set-aside.ts';
export { isNeverFitting, isTooLarge } from './accounts/refusals.ts';
export { ScratchDisk, spillDisk } from './fs/scratch-disk.ts';
export type { ScratchFile, SpillFolder } from './fs/scratch-disk.ts';
export { Trash } from './fs/trash.ts';
export { clockAsOf, systemClock } from './clock/clock.ts';
export type { Clock, Timer } from './clock/clock.ts';
export { seededRandom, systemRandom } from './random/random.ts';
export type { Random } from './random/random.ts';
export { silentLogger } from './log/logger.ts';
export type { Logger, LogModule } from './log/logger.ts';
export {
  ALL_DATABASES,
  GRANTS_MAX,
  PASSWORD_BYTES_MAX,
  RIGHTS,
  allows,
  databaseGrantsOf,
  grantedRights,
  mayAccess,
  outsideGrants,
  overTableLimit,
  tableLimitText,
  ownGroupPrefix,
  remedyFor,
  requireAccess,
  requireAccessTo,
  rightsOf,
  withRights,
  withoutRights,
} from './rights/rights.ts';
export type { Access, Grant, NeededRight, Right, UserRights } from './rights/rights.ts';
export {
  isLimitedLogin,
  limitedLogin,
  loginAs,
  tokenOwner,
  tokenText,
  userOfLogin,
} from './rights/token-text.ts';
export { shortestFloat } from './types/float-text.ts';
export {
  TextEncodingError,
  TextStreamDecoder,
  decodeText,
  decodeTextStream,
  encodingName,
} from './text/decode.ts';
export {
  likeLiteralOf,
  matchesLike,
  withEscape,
  withEscapedWildcards,
  withWrittenEscapes,
} from './names/like.ts';
export { InFlightMap } from './in-flight/in-flight-map.ts';
export { withWritesInFlight, type WritesInFlight } from './in-flight/writes-in-flight.ts';
export { RecentValues } from './names/recent-values.ts';
export { HashSet } from './names/hash-set.ts';
export { NameMap } from './names/name-map.ts';
export { tableKey } from './names/table-key.ts';
export {
  MISSING_HISTORY_HEADER,
  parseMissingHistory,
  type MissingHistory,
} from './errors/missing-history.ts';
export {
  CHANGE_HEADER,
  DIALECT_HEADER,
  DRIVER_HEADER,
  WARNING_HEADER,
  joinWarnings,
  warningHeaderOf,
  withWarnings,
} from './errors/warning.ts';
export type { TimeZone } from './time/time-zone.ts';
export {
  clockShiftMs,
  findZone,
  localToLaterUtcMs,
  localToUtcMs,
  startOfDayMs,
  timeZone,
} from './time/zone.ts';
export {
  parseNanoseconds,
  parseNanosecondsBytes,
  parseTimestamp,
  parseTimestampBytes,
  cutNanosecondsOfLiteral,
  wasLocalIso,
} from './time/timestamp-literal.ts';
export { WITHOUT_SECONDS, ticksOfText } from './time/time-of-text.ts';
export { otherDialects, withDialectHint, checkedInDialect } from './errors/dialect-hint.ts';
export { scanIsoTime, type IsoSpelling, type IsoTime } from './time/iso-time.ts';
export {
  NS_TIME_MAX,
  isStoredNanoseconds,
  nextTime,
  precisionOfTicks,
  storedNanoseconds,
  storedSecond,
  storedTicks,
  ticksOfStored,
  timeArithmetic,
} from './time/stored-time.ts';
export type { TimeArithmetic } from './time/stored-time.ts';
export {
  addMonths,
  addMonthsExactly,
  durationTicks,
  isCalendarUnit,
  ticksPerSecond,
} from './time/duration.ts';
export type { DurationUnit } from './time/duration.ts';
export {
  MS_PER_DAY,
  civilDay,
  civilFromDays,
  civilMonth,
  civilYear,
  daysFromCivil,
  isCivilDate,
  lastDayOf,
} from './time/civil.ts';
export { DEFAULT_PASSWORD, ROOT_USER } from './types/root-account.ts';
export {
  DB_OPTIONS,
  KEEP_MAX,
  defaultDbOptions,
  findDbOption,
  type DbOption,
  type DbOptionSyntax,
  type SeparateDbOption,
} from './types/db-option-table.ts';
export {
  daysAhead,
  syncIntervalMs,
  syncsEachWrite,
  acknowledgesUncommitted,
  usualFsync,
  SAFE_QUORUM,
  SAFE_REPLICA,
  SYNCED_WAL,
  UNSYNCED_WAL,
  updateOf,
  type DbOptions,
} from './types/db-options.ts';
export {
  COLUMNS_MAX,
  COLUMN_NAME_MAX,
  NARROW_ROW_BYTES_MAX,
  ROW_BYTES_MAX,
  TAG_BYTES_MAX,
  SCHEMALESS_TIME,
  TABLE_COMMENT_MAX,
  TABLE_NAME_MAX,
  TAGS_MAX,
  NARROW_TAG_BYTES_MAX,
  OVERFLOW_TAG,
  countedTags,
  isOverflowTag,
  isPseudoColumn,
  rowBytes,
  widthInRow,
} from './types/schema-limits.ts';
export { hasFlag, parameterNames, parameters } from './config/parameters.ts';
export { freeMinimumOf, minimalFreeBytesOn } from './config/free-minimum.ts';
export type { FreeMinimum } from './config/free-minimum.ts';
export type { Config, ParameterName } from './config/parameters.ts';
export {
  defaultConfig,
  describeProblem,
  formatProblem,
  overriddenConfig,
  parseConfig,
} from './config/load.ts';
export type { ConfigEntry, ConfigProblem, LoadedConfig } from './config/load.ts';
export type { Finding } from './config/table/row.ts';
export { REST_OFFSET, restAddress, splitEndPoint } from './names/end-point.ts';
export { exactSize, readAmount, roundedSize } from './config/units.ts';
export {
  clusterSettingNames,
  UNSET,
  RETIRED_SETTINGS,
  VALUES_AFTER_UPGRADE,
  configOfSettings,
  isOverridable,
  readSetting,
  requireSettingName,
  settingValuesOf,
  type SettingValue,
} from './config/cluster-settings.ts';
export { DAYS, MONTHS, formatItems } from './time/time-format.ts';
export type { FormatItem, NumberField } from './time/time-format.ts';
export { ErrorCode3, withTdengine3Code, type Code3 } from './errors/codes-3.ts';
export {
  TDENGINE_2,
  compatibilityOf,
  defaultDialectOf,
  traitsOf,
  type Compatibility,
} from './config/compatibility.ts';
export { parseNetworks } from './config/networks.ts';
export { SharedSettings, type RequestConfig } from './config/shared-settings.ts';
export { explainConfig } from './config/explain.ts';
export type { AlertTarget, MqttBroker, PipeTarget } from './config/remote-forms.ts';
export { isRemoteParameter } from './config/remotes.ts';
export type { RemoteParameter } from './config/remotes.ts';
export { ReloadableRemotes } from './config/reloadable-remotes.ts';
export type { RemoteChange, RemoteConfig } from './config/reloadable-remotes.ts';
export { isEveryAddress, listenAddress, ownServerHost } from './config/listen-host.ts';
export { readHostDefaults } from './config/host.ts';
export type { HostDefaults } from './config/host.ts';
export { dumpConfig, dumpLine, showVariables, timeZoneLabel } from './config/dump.ts';
export { MAX_TIMESTAMP_BYTES, TimestampFormatter, formatTimestamp } from './time/format.ts';
export { debugFlags } from './log/debug-flags.ts';
export type { DebugFlags } from './log/debug-flags.ts';
export { relayLogEntry, threadLogger } from './log/thread-logger.ts';
export type { LogEntry } from './log/thread-logger.ts';
export { appendErrorLine, openFileLogger } from './log/file-logger.ts';
export type { FileLogger } from './log/file-logger.ts';
export { configPage, errorsPage, withDbOptions } from './reference/pages.ts';
export { Account } from './accounts/account.ts';
export { newOwner, newQueryOwner, type Owner } from './accounts/owner.ts';
export { Claim } from './accounts/claim.ts';
export { FairQueue, fairStarts } from './accounts/fair-queue.ts';
export { PAGE_BYTES, ResourcePool } from './accounts/resource-pool.ts';
export type { PoolHandle } from './accounts/resource-pool.ts';
export {
  MAX_STEP_UNITS,
  boundedStep,
  boundedSteps,
  countWork,
  isTooComplex,
  workDone,
} from './accounts/work-meter.ts';
export { StopController, asCancelRequest, isCancelRequest } from './accounts/stop-signal.ts';
export type { StopSignal } from './accounts/stop-signal.ts';
export { isHeapFull } from './threads/heap-limit.ts';
export { freeBatch, freeBuffers, outgrow } from './threads/free-buffers.ts';
export { RateLimit } from './threads/rate-limit.ts';
export { IDLE_TICK_MS, Ticker } from './threads/ticker.ts';
export { collectKeepingCode, collectWhenIdle } from './threads/idle-garbage.ts';
export { collectWhenTight, youngCollector } from './threads/early-garbage.ts';
export { STALL_MS, nameOfWork, threadWatch } from './threads/thread-watch.ts';
export type { ThreadStall } from './threads/thread-watch.ts';
export { offCpuTimer } from './threads/thread-time.ts';
export {
  LONG_STATEMENT_BYTES,
  SHORT_STATEMENT_ITERATIONS,
  isTimeSliceOver,
  yieldToEventLoop,
} from './threads/time-slices.ts';
export { readKernelFile } from './resources/cgroup.ts';
export { residentBytes, systemResources } from './resources/resources.ts';
export { MemoryLedger } from './resources/memory-ledger.ts';
export type { EngineLimits, EngineUse } from './resources/memory-ledger.ts';
export { memoryPressure, memoryCaps, partLimits } from './resources/memory-plan.ts';
export type { MemoryCaps, MemoryParts } from './resources/memory-plan.ts';
export type { CpuTimes } from './resources/resources.ts';
export { release, releaseName } from './launch/release.ts';
export { openManual, readManual, type SiteFile } from './launch/manual-file.ts';
export { lacksCodeCache, readOwnManual, threadEntry } from './launch/thread-entry.ts';
export { CROWDED_DISK_SHARE, combinedSpace } from './disks/combined-space.ts';
export type { DataDirLine } from './config/load.ts';
export { electionTicksOf, leaderSearchMs, scaledTimeoutMs } from './config/election-timeout.ts';
export { cutText } from './text/cut-text.ts';
export { parseShallowJson, replaceJsonNumbers } from './text/json-text.ts';
export { utf8Length } from './text/utf8-length.ts';
export { exactText } from './text/exact-text.ts';
export {
  isMissingFile,
  isOutOfDescriptors,
  isOutOfSpace,
  isSystemError,
  isUnreadable,
  nameOfErrno,
  systemCodeOf,
  withErrorName,
} from './fs/system-errors.ts';
export { tryLink } from './fs/try-link.ts';
export { readVolumeSpace, readVolumeSpaceSync } from './fs/volume-space.ts';
export { nodeFileLister } from './fs/file-lister.ts';
export type { FileFacts, FileLister } from './fs/file-lister.ts';
export { DiskAccount } from './disks/disk-account.ts';
export { shortageText } from './disks/shortage-text.ts';
export { diskAccountOf } from './disks/find-account.ts';
export type { DiskWork } from './disks/disk-account.ts';
export { NoRoomError } from './disks/reservation.ts';
export type { Reservation } from './disks/reservation.ts';
export type { LedgerShare } from './disks/disk-ledger.ts';
export { DiskHealth } from './disks/disk-health.ts';
export type { DiskState, DiskStatus, SharedDisk } from './disks/disk-health.ts';
export { LATE_SPACE_MS } from './disks/late-space.ts';
export { DiskLedger } from './disks/disk-ledger.ts';
export { filler, largestDraw, openReserve, refillReserve } from './disks/disk-reserve.ts';
export type { DiskReserve } from './disks/disk-reserve.ts';
export { MAIN_DISK_THREAD, watchedFileSystem } from './disks/watched-file-system.ts';
export * from './state-tables.ts';
export { gzipUpTo, type Compression } from './input/compression.ts';
export { Input, type Intake } from './input/input.ts';
export { InputClaim } from './input/input-claim.ts';
export { isSameValue } from './block/same-value.ts';
export { inPieces } from './in-pieces.ts';
export { countBelow, positionIn, sortInSteps } from './ascending.ts';
export { runInSlices, runSteps, type Steps } from './threads/steps.ts';
export {
  MAX_LOAD_BYTES,
  type FileCache,
  type FileRange,
  type WantedRange,
} from './prefetch/file-cache.ts';
export { CopyPrefetch, type NextRead } from './prefetch/copy-prefetch.ts';
export { loadMissing, type EvictLoaded } from './prefetch/load-missing.ts';
export { LoadQueue, type ReadPriority } from './prefetch/load-queue.ts';
export { NodeFileCache, loadsPerEngine } from './prefetch/node-file-cache.ts';
export { observedRead, type ObservedFile } from './prefetch/observed-read.ts';
export {
  ColdRestart,
  Prefetcher,
  coldPrefetcher,
  currentPrefetcher,
  isDiskWaitDue,
  type DiskReads,
} from './prefetch/prefetcher.ts';
export {
  prefetchedInGroups,
  type Reach,
  type TablePrefetch,
} from './prefetch/prefetched-groups.ts';
export { SequentialPrefetch } from './prefetch/sequential-prefetch.ts';
