/** Asks all vgroups of a database which tables have certain tags. Only vnodes know tag values. */
import { ByteWriter, ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { tagValues, type SeriesSearch, type WantedSeries } from '@tdnode/contracts';
import { unavailabilityOf } from '../cluster/view.ts';
import type { Context } from '../context.ts';
import type { QueuePosition } from '../delivery/change-sender.ts';
import { lastChangeOf } from '../sdb/change-queue.ts';
import type { DbState, SchemaState, VgroupState } from '../sdb/db-state.ts';
import { pendingKeys, seriesKey } from './pending-tables.ts';

/** A series, and its table once that is known. */
export interface Sought {
  readonly wanted: WantedSeries;
  readonly supertable: SchemaState;
  /** 0 while it has no table. */
  uid: number;
  vgId: number;
  /** Set if a vgroup that did not answer may have its table. */
  failure: TaosError | undefined;
  /** Set if it was not found, but a vgroup's changes up to this position may create its table. */
  pendingAt: QueuePosition | undefined;
}

/** A vgroup's response, and what that may lack. */
interface Answer {
  readonly uids: Float64Array;
  /** See `pendingKeys`. */
  readonly pending: readonly number[];
  /** The end of the vgroup's queue when it was asked. */
  readonly position: QueuePosition;
}

type Question = Omit<SeriesSearch, 'vgId' | 'lastSplit'>;

/** A name that an interface has derived from tags ends with at least this many hexadecimal digits. */
const HASH_DIGITS = 16;
const IS_HEX_DIGIT = Array.from({ length: 256 }, (_, byte) =>
  '0123456789abcdef'.includes(String.fromCharCode(byte)),
);

/**
 * Sets the table of each series that has one. Of several, it takes the one with the name that the
 * writer would give it, or else the oldest.
 */
export async function searchVgroups(
  context: Context,
  db: DbState,
  series: readonly Sought[],
): Promise<void> {
  if (series.length === 0) return;
  const question = questionOf(db, series);
  const vgroups = db.vgroups.filter(({ tables }) => tables > 0);
  const answers = await Promise.all(vgroups.map((vgroup) => ask(context, db, vgroup, question)));
  for (const [i, answer] of answers.entries()) {
    if (answer instanceof TaosError) continue;
    series.forEach((one, at) => {
      if (!isBetter(answer.uids[at]!, one.uid, question.preferredUids[at]!)) return;
      one.uid = answer.uids[at]!;
      one.vgId = vgroups[i]!.vgId;
    });
  }
  for (const [i, answer] of answers.entries()) {
    if (!(answer instanceof TaosError)) continue;
    // The tables that a split has moved are in a vgroup that was not asked.
    if (answer.code === ErrorCode.TDB_TABLE_RECONFIGURE) throw answer;
    for (const one of await inDoubt(context, db, vgroups[i]!, series)) one.failure = answer;
  }
  markPending(series, answers);
  // An undrop may have brought back the table of a series after its vgroup had answered.
  const overtaken = series.filter(
    ({ wanted, uid }, at) =>
      uid === 0 && uidOfTable(db, wanted.name) !== question.preferredUids[at],
  );
  await searchVgroups(context, db, overtaken);
}

function markPending(series: readonly Sought[], answers: readonly (Answer | TaosError)[]): void {
  const positions = new Map<number, QueuePosition>();
  for (const answer of answers) {
    if (answer instanceof TaosError) continue;
    for (const key of answer.pending) positions.set(key, answer.position);
  }
  for (const one of series) {
    const key = seriesKey(one.supertable.uid, one.wanted.tagHash);
    one.pendingAt = one.uid === 0 ? positions.get(key) : undefined;
  }
}

/** 0 if no table has this name. */
function uidOfTable({ tables }: DbState, name: string): number {
  const ordinal = tables.findText(name);
  return ordinal < 0 ? 0 : tables.uid(ordinal);
}

function isBetter(uid: number, best: number, preferred: number): boolean {
  if (uid === 0) return false;
  return best === 0 || uid === preferred || (best !== preferred && uid < best);
}

function questionOf(db: DbState, series: readonly Sought[]): Question {
  const schemaUids = new Float64Array(series.length);
  const preferredUids = new Float64Array(series.length);
  const tagHashes = new Uint32Array(series.length);
  const offsets = new Uint32Array(series.length);
  const values = new ByteWriter(256);
  series.forEach(({ wanted, supertable }, at) => {
    schemaUids[at] = supertable.uid;
    preferredUids[at] = uidOfTable(db, wanted.name);
    tagHashes[at] = wanted.tagHash;
    offsets[at] = values.length;
    tagValues.write(values, wanted.tags, 0);
  });
  return { schemaUids, preferredUids, tagHashes, offsets, values: values.view() };
}

async function ask(
  context: Context,
  db: DbState,
  vgroup: VgroupState,
  question: Question,
): Promise<Answer | TaosError> {
  // Read together with the list of vgroups, so that a split hides no table from the search.
  const { lastSplit } = vgroup.marks;
  const vgId = vgroup.vgId as VgId;
  const position = { vgId, number: lastChangeOf(vgroup) };
  const pending = pendingKeys(context, db, vgroup);
  try {
    // The vnode must have all changes of earlier statements, except for the pending tables.
    const behind = pending === undefined ? [vgroup] : [];
    const [reason = outageOf(context, db, vgroup)] = await context.sender.catchUp(behind);
    if (reason !== undefined) throw reason;
    const uids = await context.vnodes.findSeries({ ...question, vgId, lastSplit });
    return { uids, pending: pending ?? [], position };
  } catch (error) {
    if (error instanceof TaosError) return error;
    throw error;
  }
}

function outageOf({ cluster }: Context, db: DbState, vgroup: VgroupState): TaosError | undefined {
  return cluster.isAwaitingReports ? undefined : unavailabilityOf(cluster, { db, vgroup });
}

/**
 * The series whose table may be in a vgroup that did not answer. An outage may be long and must not
 * stop all new series, so hashed names then stand in for the vgroup's tags.
 */
async function inDoubt(
  context: Context,
  db: DbState,
  vgroup: VgroupState,
  series: readonly Sought[],
): Promise<Sought[]> {
  const { tables } = db;
  const isOutage = outageOf(context, db, vgroup) !== undefined;
  const unsearched = new Set<number>();
  const sought = new Set(series.map(({ supertable }) => supertable.uid));
  const list = tables.list({
    vgId: vgroup.vgId,
    supertable: (uid) => sought.has(uid),
    name: (bytes, from, to) => !isOutage || !endsWithHash(bytes, from, to),
  });
  await list.visit(({ schemaUid }) => unsearched.add(schemaUid));
  return series.filter(({ wanted, supertable, uid }) => {
    const named = tables.findText(wanted.name);
    if (named >= 0 && tables.vgId(named) === vgroup.vgId) return true;
    return uid === 0 && unsearched.has(supertable.uid);
  });
}

function endsWithHash(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from < HASH_DIGITS) return false;
  for (let at = to - HASH_DIGITS; at < to; at++)
    if (IS_HEX_DIGIT[bytes[at]!] !== true) return false;
  return true;
}
