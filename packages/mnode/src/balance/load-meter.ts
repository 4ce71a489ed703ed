import type { VnodeReport } from '@tdnode/contracts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import type { VgroupPlace } from '../sdb/vgroup-index.ts';
import type { VgroupLoad } from './input.ts';
import { sumOf } from './shares.ts';

/** The write rate that `show` prints is averaged over about this long. */
const RECENT_MS = 30_000;

/** After a split, the old rate counts as a measurement of this length. */
const INHERITED_MS = 2000;

/**
 * The rate that plans use is averaged for longer: by one more second per MiB of the database's mean
 * vgroup, up to six hours.
 */
const LASTING_MS_PER_BYTE = 1000 / 2 ** 20;
const LASTING_MAX_MS = 6 * 3_600_000;

/** A sustained rate is the lowest of this many periods in a row. */
const SUSTAINED_PERIODS = 4;
const PERIOD_MS = 15_000;

/** The assumed size of a row in files, until a database has flushed `TELLING_ROWS` rows. */
const USUAL_ROW_BYTES = 16;
const TELLING_ROWS = 1000;

/**
 * The number of samples after a split for which reported sizes are ignored, since the vnode needs
 * time to measure the tables that have moved.
 */
const SPLIT_SAMPLES = 10;

/** A part of a vgroup's load. */
export interface LoadShares {
  readonly byteShare: number;
  readonly writeShare: number;
}

/** What is known of a vgroup's load. */
export interface Measured extends VgroupLoad {
  readonly fileBytes: number;
  readonly recentRowsPerSecond: number;
  /**
   * False while the reported size includes rows of moved or removed tables, and there is no
   * estimate of the size without them.
   */
  readonly isSizeKnown: boolean;
}

/** The load of a whole database. */
export interface Demand {
  readonly bytes: number;
  /** The rows per second that it has taken throughout the last minute. */
  readonly sustainedRate: number;
}

interface Sample {
  tables: number;
  lastSplit: number;
  report: VnodeReport | undefined;
  bytes: number;
  /** The last size that could be trusted. */
  bytesPerTable: number | undefined;
  /** While this is positive, the reported size includes rows of removed tables. */
  staleSamples: number;
  /** Rows and time, both decayed. */
  recentRows: number;
  recentMs: number;
  lastingRate: number;
  /** What the running split moves, and the size before it. */
  split?: LoadShares & { readonly wholeBytes: number };
}

/** A database's write rates in the last periods, and the rows of the open one. */
interface Periods {
  rates: number[];
  rows: number;
  elapsedMs: number;
}

/** Measures the size and write rate of vgroups, from the status reports of their leaders. */
export class LoadMeter {
  readonly #samples = new WeakMap<VgroupState, Sample>();
  readonly #periods = new WeakMap<DbState, Periods>();
  readonly #reportOf: (vgroup: VgroupState) => VnodeReport | undefined;

  /** `reportOf` returns the last report of a vgroup's leader. */
  constructor(reportOf: (vgroup: VgroupState) => VnodeReport | undefined) {
    this.#reportOf = reportOf;
  }

  /** To be called about once per status interval, with the time since the last call. */
  sample(db: DbState, passedMs: number): void {
    this.#followTables(db);
    const samples = db.vgroups.map((vgroup) => this.#samples.get(vgroup)!);
    const meanBytes = sumOf(samples.map(({ bytes }) => bytes)) / Math.max(1, samples.length);
    const lastingMs = Math.min(LASTING_MAX_MS, RECENT_MS + meanBytes * LASTING_MS_PER_BYTE);
    let allRows = 0;
    for (const [i, vgroup] of db.vgroups.entries()) {
      const sample = samples[i]!;
      const report = this.#reportOf(vgroup);
      const rows = rowsBetween(sample.report, report);
      sample.report = report ?? sample.report;
      sample.staleSamples = Math.max(0, sample.staleSamples - 1);
      // Without a count, as after a change of leader, the rates stay as they were.
      allRows += rows ?? (recentRateOf(sample) * passedMs) / 1000;
      if (rows === undefined) continue;
      const recentDecay = Math.exp(-passedMs / RECENT_MS);
      sample.recentRows = sample.recentRows * recentDecay + rows;
      sample.recentMs = sample.recentMs * recentDecay + passedMs;
      const rate = (rows * 1000) / passedMs;
      sample.lastingRate += (rate - sample.lastingRate) * (1 - Math.exp(-passedMs / lastingMs));
    }
    this.#countPeriod(db, allRows, passedMs);
  }

  /** Returns the loads of all of a database's vgroups, in their order. */
  of(db: DbState): Measured[] {
    this.#followTables(db);
    const samples = db.vgroups.map((vgroup) => this.#samples.get(vgroup)!);
    const reports = db.vgroups.map((vgroup, i) => this.#reportOf(vgroup) ?? samples[i]!.report);
    this.#measureSizes(db, reports);
    return samples.map((sample, i) => {
      const { storage = 0, usage } = reports[i] ?? {};
      return {
        tables: sample.tables,
        bytes: sample.bytes,
        fileBytes: storage,
        copyBytes: reports[i]?.space?.copyBytes ?? storage + (usage?.memoryBytes ?? 0),
        rowsPerSecond: sample.lastingRate,
        recentRowsPerSecond: recentRateOf(sample),
        isSizeKnown: sample.staleSamples === 0 || sample.bytesPerTable !== undefined,
      };
    });
  }

  /** Returns the load of a whole database, as of the last call of `of`. */
  demandOf(db: DbState): Demand {
    const { rates = [] } = this.#periods.get(db) ?? {};
    return {
      bytes: sumOf(db.vgroups.map((vgroup) => this.#samples.get(vgroup)?.bytes ?? 0)),
      sustainedRate: rates.length < SUSTAINED_PERIODS ? 0 : Math.min(...rates),
    };
  }

  /** To be called before a vgroup is split, with the part that will move. */
  expectSplit({ db, vgroup }: VgroupPlace, { byteShare, writeShare }: LoadShares): void {
    this.#followTables(db);
    const sample = this.#samples.get(vgroup)!;
    sample.split = { byteShare, writeShare, wholeBytes: sample.bytes };
  }

  /** After a split, both vgroups begin with their parts of the old load. */
  #followTables({ vgroups }: DbState): void {
    for (const vgroup of vgroups) {
      if (this.#samples.has(vgroup)) continue;
      const parent = vgroups.find(({ vgId }) => vgId === vgroup.marks.parent);
      const origin = parent && this.#samples.get(parent);
      const sample =
        origin === undefined ? firstSample(vgroup) : partOf(origin, vgroup, origin.split);
      this.#samples.set(vgroup, sample);
    }
    for (const vgroup of vgroups) {
      const sample = this.#samples.get(vgroup)!;
      if (sample.lastSplit === vgroup.marks.lastSplit) sample.tables = vgroup.tables;
      else this.#samples.set(vgroup, partOf(sample, vgroup, sample.split && restOf(sample.split)));
    }
  }

  #measureSizes({ vgroups }: DbState, reports: readonly (VnodeReport | undefined)[]): void {
    const rowBytes = rowBytesIn(reports.filter((report) => report !== undefined));
    for (const [i, vgroup] of vgroups.entries()) {
      const { tables } = vgroup;
      const sample = this.#samples.get(vgroup)!;
      const report = reports[i];
      const reported = report && sizeOf(report, rowBytes);
      if (sample.staleSamples === 0 && reported !== undefined) {
        sample.bytes = reported;
        sample.bytesPerTable = reported / Math.max(1, tables);
      } else {
        const estimate =
          sample.bytesPerTable === undefined ? reported : sample.bytesPerTable * tables;
        sample.bytes = Math.min(estimate ?? 0, reported ?? Infinity);
      }
    }
  }

  #countPeriod(db: DbState, rows: number, passedMs: number): void {
    const periods = this.#periods.getOrInsertComputed(db, () => ({
      rates: [],
      rows: 0,
      elapsedMs: 0,
    }));
    periods.rows += rows;
    periods.elapsedMs += passedMs;
    if (periods.elapsedMs < PERIOD_MS) return;
    const rate = (periods.rows * 1000) / periods.elapsedMs;
    const rates = [...periods.rates, rate].slice(-SUSTAINED_PERIODS);
    this.#periods.set(db, { rates, rows: 0, elapsedMs: 0 });
  }
}

function firstSample({ tables, marks }: VgroupState): Sample {
  return {
    tables,
    lastSplit: marks.lastSplit,
    report: undefined,
    bytes: 0,
    bytesPerTable: undefined,
    staleSamples: 0,
    recentRows: 0,
    recentMs: 0,
    lastingRate: 0,
  };
}

/**
 * The first sample of one side of a split. Without `shares`, as under a new leader, the load is
 * divided by the number of tables.
 */
function partOf(origin: Sample, vgroup: VgroupState, shares: LoadShares | undefined): Sample {
  const tableShare = vgroup.tables / Math.max(1, origin.tables);
  const { byteShare = tableShare, writeShare = tableShare } = shares ?? {};
  // The vnode stops counting the moving tables shortly before the catalog moves them, so
  // `origin.bytes` may already lack them.
  const bytes = byteShare * Math.max(origin.bytes, origin.split?.wholeBytes ?? 0);
  const isSizeKnown = origin.bytesPerTable !== undefined;
  return {
    ...firstSample(vgroup),
    bytes,
    bytesPerTable: isSizeKnown ? bytes / Math.max(1, vgroup.tables) : undefined,
    staleSamples: isSizeKnown ? SPLIT_SAMPLES : 0,
    recentRows: (recentRateOf(origin) * writeShare * INHERITED_MS) / 1000,
    recentMs: INHERITED_MS,
    lastingRate: origin.lastingRate * writeShare,
  };
}

function restOf({ byteShare, writeShare }: LoadShares): LoadShares {
  return { byteShare: 1 - byteShare, writeShare: 1 - writeShare };
}

/** Returns the rows that were written between two reports, if both count from the same start. */
function rowsBetween(
  before: VnodeReport | undefined,
  after: VnodeReport | undefined,
): number | undefined {
  if (before?.usage === undefined || after?.usage === undefined) return undefined;
  if (before.replicaId !== after.replicaId || before.term !== after.term) return undefined;
  const rows = after.usage.writtenRows - before.usage.writtenRows;
  return rows < 0 ? undefined : rows;
}

/**
 * Estimates a vgroup's size once all is flushed. Unflushed rows count at the usual size of a row in
 * files, but at most with their size in memory.
 */
function sizeOf({ storage, space, usage }: VnodeReport, rowBytes: number): number {
  const unflushed =
    usage === undefined ? 0 : Math.min(usage.memoryRows * rowBytes, usage.memoryBytes);
  return (space?.live ?? storage) + unflushed;
}

function recentRateOf({ recentRows, recentMs }: Sample): number {
  return (recentRows * 1000) / Math.max(1, recentMs);
}

function rowBytesIn(reports: readonly VnodeReport[]): number {
  const fileBytes = sumOf(reports.map(({ storage }) => storage));
  const fileRows = sumOf(reports.map(({ rows, usage }) => rows - (usage?.memoryRows ?? 0)));
  return fileRows < TELLING_ROWS ? USUAL_ROW_BYTES : fileBytes / fileRows;
}
