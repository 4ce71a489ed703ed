/**
 * The grace period of a `max_size`, in which a mistaken limit removes nothing and can be taken back.
 * It begins when a new limit may remove something, and with each restore.
 */
import { exactSize, roundedSize } from '@tdnode/common';
import type { SizeCut } from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import { vnodeConfig } from '../cluster/cluster-context.ts';
import { commit, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { feedKeepOf } from '../sdb/feed-state.ts';
import { NO_CUT, isInGrace, sizeShareOf } from '../sdb/size-limit.ts';
import { sizeOf, type SpaceOf } from './database-size.ts';

/** Long enough to read the warning, and to correct a wrong unit. */
const GRACE_MS = 5 * 60_000;

type GraceContext = Pick<Context, 'clock' | 'config'>;

function graceMsOf({ config }: GraceContext): number {
  return Math.min(GRACE_MS, config.dropGraceMs);
}

/** Returns a database's cut with a grace period that begins now. */
export function withNewGrace(context: GraceContext, cut = NO_CUT): SizeCut {
  const graceMs = graceMsOf(context);
  return { ...cut, graceUntilMs: graceMs > 0 ? context.clock.now() + graceMs : 0 };
}

/** Says when a limit whose grace period begins now takes effect. */
export function describeGrace(context: GraceContext): string {
  const seconds = Math.ceil(graceMsOf(context) / 1000);
  return seconds === 0 ? 'now' : `in ${seconds} s, or at once if a disk is short of space`;
}

/** What a new limit means for a database. */
export interface LimitChange {
  /** Undefined if the stored one stays. */
  readonly sizeCut?: SizeCut;
  readonly warning?: string;
}

/** `after` is the database with the options and the feed that `alter database` gives it. */
export function limitChangeOf(
  context: Context,
  db: DbState,
  after: DbState,
  spaceOf: SpaceOf,
): LimitChange {
  const { maxSize } = after.options;
  if (maxSize === db.options.maxSize) return {};
  const loss = maxSize === undefined ? undefined : lossOf(context, db, after, spaceOf);
  const isUnknown = maxSize !== undefined && sizeOf(context, db, spaceOf).unknownVgIds.length > 0;
  if (loss === undefined && !isUnknown)
    return db.sizeCut === undefined ? {} : { sizeCut: { ...db.sizeCut, graceUntilMs: 0 } };
  const sizeCut = withNewGrace(context, db.sizeCut);
  if (loss === undefined) return { sizeCut };
  const former = db.options.maxSize === undefined ? 0 : exactSize(db.options.maxSize);
  const remedy = `; to keep them, run: alter database ${printName(db.name)} max_size ${former}`;
  const warning = `${loss} ${describeGrace(context)}${sizeCut.graceUntilMs > 0 ? remedy : ''}`;
  return { sizeCut, warning };
}

/** Describes what a limit would remove from the database as it is now, if anything. */
function lossOf(
  context: Context,
  db: DbState,
  after: DbState,
  spaceOf: SpaceOf,
): string | undefined {
  const maxSize = after.options.maxSize!;
  const { bytes } = sizeOf(context, db, spaceOf);
  const limit = `max_size ${exactSize(maxSize)}`;
  if (bytes > maxSize)
    return `database ${db.name} takes ${roundedSize(bytes)}, so ${limit} removes its oldest rows`;
  // Pipes and continuous queries compare their tables if the feed has a gap, but a subscriber cannot.
  if (db.feed.topics.size === 0) return undefined;
  const formerBytes = vnodeConfig(context, db, 0, []).feedKeep!.bytes;
  const feedBytes = feedKeepOf(after.feed, context.config.feedKeep, sizeShareOf(after))!.bytes;
  const hasMore = db.vgroups.some((vgroup) => {
    const { wal = 0, retainedWal = 0 } = spaceOf(vgroup) ?? {};
    return wal + retainedWal > feedBytes;
  });
  if (feedBytes >= formerBytes || !hasMore) return undefined;
  return `${limit} leaves the topics of ${db.name} ${roundedSize(feedBytes)} in each vgroup, so it removes their oldest changes`;
}

/**
 * Times the grace periods during one mnode leadership term. It uses the monotonic clock, and gives
 * each period that it finds its whole length. So neither a wrong clock nor an outage shortens one.
 */
export class GraceTimers {
  readonly #context: Context;
  /** `graceUntilMs` tells a database's periods apart. `endsAt` is monotonic. */
  readonly #timers = new Map<DbState, { readonly graceUntilMs: number; readonly endsAt: number }>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** The ms that are left of a database's grace period. */
  leftMs(db: DbState): number {
    if (!isInGrace(db)) return 0;
    const now = this.#context.clock.monotonic();
    const { graceUntilMs } = db.sizeCut!;
    if (this.#timers.get(db)?.graceUntilMs !== graceUntilMs)
      this.#timers.set(db, { graceUntilMs, endsAt: now + graceMsOf(this.#context) });
    return Math.max(0, this.#timers.get(db)!.endsAt - now);
  }

  /** Forgets the periods that have ended, and those of dropped databases, which an undrop begins again. */
  forgetEnded(dbs: ReadonlyMap<string, DbState>): void {
    for (const db of this.#timers.keys())
      if (dbs.get(db.name) !== db || !isInGrace(db)) this.#timers.delete(db);
  }
}

/** Lets a database's limit take effect. */
export async function endGrace(context: Context, db: DbState): Promise<void> {
  if (!isInGrace(db)) return;
  const cut = { ...db.sizeCut!, graceUntilMs: 0 };
  const commands = db.vgroups.map(({ vgId, replicas }) => ({
    kind: 'alter' as const,
    config: vnodeConfig(context, { ...db, sizeCut: cut }, vgId, replicas),
  }));
  await commit(context, [{ kind: 'setSizeCut', db: db.name, cut }], commands);
}
