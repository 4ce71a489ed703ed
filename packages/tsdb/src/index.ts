export { Store } from './store/store.ts';
export type { StoreView } from './store/store.ts';
export type { StoreOptions, StoreStats } from './store/options.ts';
export type {
  BlockCursor,
  ColumnStats,
  CursorSpec,
  LastRow,
  RunBatch,
  ScanBlock,
} from './cursor/scan.ts';
export { RetentionClock } from './retention/retention-clock.ts';
export type { ClockReading, RetentionClockState } from './retention/retention-clock.ts';
export { OpenFiles } from './manifest/open-files.ts';
export { PageCache } from './segment/page-cache.ts';
export type { SegmentFormat } from './segment/segment-types.ts';
export type { PinnedSegment, PinnedSegments } from './manifest/pinned-segments.ts';
export { contains, readHoles, writeHoles } from './heal/holes.ts';
export type { PatchRequest, StoreHealer } from './heal/store-healer.ts';
export { decodeManifest, encodeManifest } from './manifest/format.ts';
export { segmentName, type Hole, type Manifest } from './manifest/manifest.ts';
export { checkStore, storeSummary } from './integrity/check.ts';
export type { AffectedRows, StoreCheck, StoreDamage, StoreFileCheck } from './integrity/check.ts';
export { isManifestRebuildable, repairStore } from './integrity/repair.ts';
export type { RepairContext, StoreRepair } from './integrity/repair.ts';
export type { KnownDelete } from './integrity/deletes.ts';
export { WrittenRows, type WrittenCursor } from './memtable/written-rows.ts';
