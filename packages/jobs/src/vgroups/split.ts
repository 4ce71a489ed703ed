/**
 * Splits a vgroup while it serves. See docs/internals/protocols/images.md.
 *
 * 1. The new vgroup's replicas copy a snapshot of the old one, and follow its WAL until they have
 *    nearly caught up.
 * 2. A `release` change stops writes to the moving tables. The seeds apply the WAL up to it, and
 *    are opened.
 * 3. One batch of records adds the vgroup and moves the tables.
 *
 * A split that is interrupted between steps 2 and 3 is rolled back by `abandonSplits`.
 */
import {
  ErrorCode,
  TaosError,
  exactText,
  invalidOperation,
  errorMessageOf,
  isStateTableName,
  sourceUidOf,
} from '@tdnode/common';
import {
  allVgroups,
  changeRecord,
  commit,
  findVgroup,
  isSpread,
  leastReplicas,
  marksRecord,
  rollupAgainstSplit,
  keptColumnChanges,
  schemaChange,
  schemaOfTable,
  stateOf,
  vnodeConfig,
  type Context,
  type VgroupPlace,
} from '@tdnode/mnode';
import type { Job } from '../jobs.ts';
import {
  NewVgroups,
  seedCatalog,
  type CopiesRequest,
  type NewVgroup,
  type SeedTable,
} from './new-vgroups.ts';
import type { PinnedSnapshot } from './pinned-snapshot.ts';
import { withSnapshots, type TakeSnapshot } from './with-snapshots.ts';

/** Writes stop when one round of the WAL has at most this many bytes, or is no smaller than the one before. */
const CAUGHT_UP_BYTES = 512 * 1024;
/** A failover or a concurrent drop fails an attempt. */
const ATTEMPTS = 3;

/** The parameters of one split. */
export interface SplitRequest {
  readonly vgId: number;
  /** One in this many tables moves. */
  readonly parts: number;
  /** The dnodes that a plan has chosen for the new vgroup. If omitted, it goes to the least loaded ones. */
  readonly replicas?: readonly number[];
}

/** Returns the vgroup with this id. Throws if there is none. */
export function requireVgroup(context: Context, vgId: number): VgroupPlace {
  const place = findVgroup(stateOf(context), vgId);
  if (place !== undefined) return place;
  throw new TaosError(ErrorCode.MND_VGROUP_NOT_EXIST, undefined, { detail: `no vgroup ${vgId}` });
}

/** Like `requireVgroup`, but also throws if the vgroup cannot be split. */
export function requireSplittable(context: Context, vgId: number): VgroupPlace {
  const place = requireVgroup(context, vgId);
  const obstacle = obstacleToSplit(place);
  if (obstacle !== undefined) throw invalidOperation('vgroup cannot be split', obstacle);
  return place;
}

/** Returns why a vgroup cannot be split, if anything in the catalog forbids it. */
export function obstacleToSplit({ db, vgroup: { vgId, tables } }: VgroupPlace): string | undefined {
  const byRollup = rollupAgainstSplit(db, vgId);
  return byRollup ?? (tables < 2 ? `vgroup ${vgId} has fewer than two tables` : undefined);
}

/** Splits a vgroup, retrying failed attempts, and resolves with a summary. */
export async function splitVgroup(
  context: Context,
  job: Job,
  order: SplitRequest,
): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const place = requireSplittable(context, order.vgId);
    const building = new NewVgroups(context, job);
    const places = building.place(requestFor(context, place, order.parts), order.replicas);
    const { lastSplit } = place.vgroup.marks;
    try {
      const { vgroups } = await building.reserve(places);
      const work = { context, job, order, building, target: vgroups[0]! };
      return await withSnapshots(context, job, (take) => split(work, take));
    } catch (error) {
      const isMade = findVgroup(stateOf(context), order.vgId)?.vgroup.marks.lastSplit !== lastSplit;
      if (attempt === ATTEMPTS || job.signal.aborted || isMade) throw error;
      context.logger.warn(
        'MND',
        `vgId:${order.vgId}, the split starts again: ${errorMessageOf(error)}`,
      );
    } finally {
      const closing = building.close();
      if (context.sdb.isLeader) await abandonSplits(context);
      await closing;
    }
  }
}

/** The new vgroup takes a part of the load, but begins as a copy of the whole. */
function requestFor(context: Context, { db, vgroup }: VgroupPlace, parts: number): CopiesRequest {
  const whole = context.cluster.planner.meter.of(db)[db.vgroups.indexOf(vgroup)]!;
  const load = {
    tables: whole.tables / parts,
    bytes: whole.bytes / parts,
    rowsPerSecond: whole.rowsPerSecond / parts,
    copyBytes: whole.copyBytes,
  };
  return {
    db: { name: db.name, replica: db.options.replica, isSpread: isSpread(db) },
    loads: [load],
    least: leastReplicas(db.options),
    purpose: 'required',
  };
}

interface Split {
  readonly context: Context;
  readonly job: Job;
  readonly order: SplitRequest;
  readonly building: NewVgroups;
  readonly target: NewVgroup;
}

async function split(work: Split, take: TakeSnapshot): Promise<string> {
  const { context, job, order, target } = work;
  const { db, vgroup } = requireVgroup(context, order.vgId);
  job.message = `flushing vgroup ${order.vgId}`;
  await context.sender.catchUp([vgroup]);
  const source = await take(vgroup);
  job.message = `copying vgroup ${order.vgId} to vgroup ${target.vgId}`;
  source.logFrom = source.version + 1;
  job.totalBytes += source.size;
  await target.begin(db.options);
  for (const file of source.files) await target.write(file, source.read(file));
  for (let before = Infinity; ;) {
    const bytes = await follow(work, source);
    await target.replay(new Uint8Array(0), true);
    if (bytes <= CAUGHT_UP_BYTES || bytes >= before) break;
    before = bytes;
  }
  await follow(work, source);
  const tables = await release(work);
  await follow(work, source);
  await adopt(work, tables);
  const moved = tables.filter(({ name }) => !isStateTableName(name));
  return `${moved.length} tables moved from vgroup ${order.vgId} to the new vgroup ${target.vgId}`;
}

/** Applies the WAL that the source has logged so far, and returns its size in bytes. */
async function follow({ context, target }: Split, source: PinnedSnapshot): Promise<number> {
  let bytes = 0;
  for (let end: number | undefined; ;) {
    const { dnodeId, vgId, logFrom: from } = source;
    const copy = await context.images(dnodeId).readLog({ vgId, from });
    if (copy === undefined)
      throw new TaosError(ErrorCode.MND_APP_ERROR, undefined, {
        detail: `dnode ${dnodeId} could not keep the WAL of vgroup ${vgId} during the copy`,
      });
    end ??= copy.end;
    if (copy.bytes.length > 0) await target.replay(copy.bytes);
    bytes += copy.bytes.length;
    source.logFrom = copy.last + 1;
    if (copy.last >= end || copy.bytes.length === 0) return bytes;
  }
}

/** The vgroup's tables, in order of creation. */
function tablesOf({ db, vgroup }: VgroupPlace): SeedTable[] {
  const tables: SeedTable[] = [];
  db.tables.forEach((name, ordinal) => {
    if (db.tables.vgId(ordinal) !== vgroup.vgId) return;
    const schema = schemaOfTable(db, ordinal);
    tables.push({ uid: db.tables.uid(ordinal), name: exactText(name), schema });
  });
  return tables.sort((a, b) => a.uid - b.uid);
}

/**
 * Chooses the tables to move and stops writes to them. They are sampled evenly, because tables of
 * the same age often have the same load. State tables move with their source tables.
 */
async function release({ context, job, order, target }: Split): Promise<SeedTable[]> {
  job.signal.throwIfAborted();
  const place = requireSplittable(context, order.vgId);
  const parts = Math.min(order.parts, place.vgroup.tables);
  const all = tablesOf(place);
  const sampled = all
    .filter(({ name }) => !isStateTableName(name))
    .filter((_, i) => i % parts === parts - 1);
  const sources = new Set(sampled.map(({ uid }) => uid));
  const tables = all.filter(({ uid, name }) =>
    sources.has(isStateTableName(name) ? sourceUidOf(name) : uid),
  );
  const uids = tables.map(({ uid }) => uid);
  const after = place.vgroup.marks.lastSplit;
  const [failure] = await commit(context, [
    marksRecord(place, { openSplit: target.vgId }),
    changeRecord(place, { kind: 'release', after, target: target.vgId, uids }),
  ]);
  if (failure !== undefined) throw failure;
  return tables;
}

/** Opens the new vgroup, and moves the tables in the catalog. */
async function adopt(work: Split, tables: readonly SeedTable[]): Promise<void> {
  const { context, order, target, building } = work;
  const { vgId, replicas } = target;
  const { db: before } = requireVgroup(context, order.vgId);
  const schemas = new Set(tables.map(({ schema }) => schema));
  const supertables = [...schemas].filter(({ isStable: isSupertable }) => isSupertable);
  const { version } = await target.finish({
    config: vnodeConfig(context, before, vgId, replicas),
    catalog: seedCatalog(supertables, tables),
    uidShift: 0,
    isReleased: true,
  });
  const place = requireVgroup(context, order.vgId);
  const { db, vgroup } = place;
  const isThere = ({ uid, name }: SeedTable): boolean => {
    const ordinal = db.tables.findText(name);
    return ordinal >= 0 && db.tables.uid(ordinal) === uid;
  };
  if (vgroup.marks.openSplit !== vgId || !tables.every(isThere))
    throw invalidOperation(
      'split failed',
      'a table that was to move was dropped or renamed meanwhile',
    );
  const normals = [...schemas].filter(({ isStable: isSupertable }) => !isSupertable);
  const current = normals.map(({ uid }) => db.schemaByUid.get(uid)!);
  const marks = { parent: order.vgId, parentVersion: version - 1, needsCompaction: true };
  const schemaChanges = [...db.supertables.values(), ...current].map(schemaChange);
  await building.commit([
    ...target.records(db.name, marks, [...schemaChanges, ...keptColumnChanges(db)]),
    {
      kind: 'moveTables',
      db: db.name,
      from: order.vgId,
      to: vgId,
      uids: tables.map(({ uid }) => uid),
    },
    marksRecord(place, { openSplit: 0, lastSplit: vgId, hasMovedTables: true }),
  ]);
}

/** Resumes writes in vgroups whose open split has no running job on this leader. */
export async function abandonSplits(context: Context): Promise<void> {
  const records = [...allVgroups(stateOf(context))].flatMap((place) => {
    const { openSplit, lastSplit } = place.vgroup.marks;
    if (openSplit === 0 || context.cluster.building.has(openSplit)) return [];
    context.logger.warn('MND', `vgId:${place.vgroup.vgId}, the split to ${openSplit} is given up`);
    return [
      marksRecord(place, { openSplit: 0 }),
      changeRecord(place, { kind: 'release', after: lastSplit, target: lastSplit, uids: [] }),
    ];
  });
  if (records.length > 0) await commit(context, records);
}
