export { Log } from './log.ts';
export { UNFINISHED_SUFFIX, type NewRecord } from './whole-segment.ts';
export type { LogOptions, LogPiece } from './log.ts';
export {
  MAX_PAYLOAD_BYTES,
  RECORD_HEADER_BYTES,
  RecordField,
  readRecordHeader,
  recordBytes,
  verifiedRecordHeader,
} from './format.ts';
export type { LogRecord, RecordHeader } from './format.ts';
export { DamagedRecordError } from './record-run.ts';
export { FIRST_INTERNAL_TYPE } from './segment-index.ts';
export { checkLog, firstLogVersion, visitIntactRecords } from './check.ts';
export { createEmptyLog, repairLog, repairLogWithoutLoss } from './repair.ts';
export { logFindings, versionsText } from './findings.ts';
export { recordsIn, verifiedRecordsIn, type CopiedRecord } from './records-in.ts';
export type { Journal, JournaledFileSystem } from './journal/journal.ts';
export { LocalJournal } from './journal/local.ts';
export {
  JournalMemory,
  allocateJournal,
  journalFileBytes,
  type SharedJournal,
} from './journal/memory.ts';
export { recoverJournal, removeJournal } from './journal/replay.ts';
export { journaledFileSystem, runJournalWriter } from './journal/threads.ts';
