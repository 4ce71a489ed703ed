import { bySchema, type Clock, type PayloadGroup, type Precision } from '@tdnode/common';
import type { Change, FeedPosition, TimeSpan } from '@tdnode/contracts';
import type { Meta } from '../meta/meta.ts';
import { schemaUidOf } from './events.ts';
import type { RecordProofs } from './record-proofs.ts';
import { joinSpans, spansOf } from './time-spans.ts';

/** The records of this long share one entry. */
const PERIOD_MS = 1000;
/** The entries per schema. A rollup that is further behind is not trusted. */
const PERIODS_MAX = 300;
/** An entry's spans are merged when there are this many. */
const SPANS_MAX = 512;

/** The parts of a vnode that `RecentChanges` uses. */
export interface ChangeHost {
  readonly clock: Clock;
  readonly options: { readonly precision: Precision };
  readonly meta: Meta;
  readonly proofs: Pick<RecordProofs, 'contradicts'>;
  readonly appliedVersion: number;
}

interface Period {
  /** Monotonic ms. */
  readonly beganAt: number;
  lastVersion: number;
  spans: TimeSpan[];
}

interface Watched {
  /** The periods have every change from this version on. */
  knownFrom: number;
  readonly periods: Period[];
}

/**
 * Remembers the times of the rows that recent records have written or deleted, so that a query
 * knows which states of a rollup are outdated. The feed cannot tell it that, because queries also
 * see records that are not final yet. Only schemas that were asked about cost writes anything.
 */
export class RecentChanges {
  readonly #host: ChangeHost;
  readonly #watched = new Map<number, Watched>();

  constructor(host: ChangeHost) {
    this.#host = host;
  }

  /** Starts to note the changes to the rows of a supertable or normal table. */
  watch(schemaUid: number): void {
    if (this.#watched.has(schemaUid)) return;
    this.#watched.set(schemaUid, { knownFrom: this.#host.appliedVersion + 1, periods: [] });
  }

  /** Returns spans that cover all rows changed from a position on, or undefined if that is not known. */
  since(schemaUid: number, position: FeedPosition | undefined): TimeSpan[] | undefined {
    this.watch(schemaUid);
    if (position === undefined) return undefined;
    const { appliedVersion, proofs, options } = this.#host;
    const { knownFrom, periods } = this.#watched.get(schemaUid)!;
    const { offset, history } = position;
    if (offset < knownFrom || offset > appliedVersion + 1) return undefined;
    if (history !== undefined && proofs.contradicts(offset, history)) return undefined;
    const later = periods.filter(({ lastVersion }) => lastVersion >= offset);
    return joinSpans(
      later.flatMap(({ spans }) => spans),
      options.precision,
    );
  }

  noteRows(version: number, sent: PayloadGroup): void {
    if (this.#watched.size === 0) return;
    // Skip a group shared by several schemas if none is watched: dividing it by schema takes longer
    // than storing it.
    if (sent.shared?.uids.some((uid) => this.#watched.has(uid)) === false) return;
    for (const group of bySchema(sent)) {
      const watched = this.#watched.get(group.schemaUid);
      if (watched !== undefined)
        this.#note(watched, version, spansOf(group, this.#host.options.precision));
    }
  }

  noteChanges(version: number, changes: readonly Change[]): void {
    for (const change of changes) {
      if (change.kind !== 'deleteRows' && change.kind !== 'reveal') continue;
      const watched = this.#watched.get(schemaUidOf(this.#host.meta, change.uid) ?? 0);
      if (watched === undefined) continue;
      // No state of an undropped table was recomputed while it was dropped.
      if (change.kind === 'reveal') watched.knownFrom = version + 1;
      else this.#note(watched, version, [{ from: change.from, to: change.to }]);
    }
  }

  /** Forgets everything. Called when the vnode's files are replaced. */
  clear(): void {
    this.#watched.clear();
  }

  #note(watched: Watched, version: number, spans: readonly TimeSpan[]): void {
    const { clock, options } = this.#host;
    const { periods } = watched;
    const now = clock.monotonic();
    let period = periods.at(-1);
    const isOver = period === undefined || now >= period.beganAt + PERIOD_MS;
    if (period !== undefined && (isOver || period.spans.length >= SPANS_MAX))
      period.spans = joinSpans(period.spans, options.precision);
    if (period === undefined || isOver) {
      period = { beganAt: now, lastVersion: version, spans: [] };
      periods.push(period);
    }
    period.lastVersion = version;
    period.spans.push(...spans);
    if (periods.length > PERIODS_MAX)
      watched.knownFrom = Math.max(watched.knownFrom, periods.shift()!.lastVersion + 1);
  }
}
