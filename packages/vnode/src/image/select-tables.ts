/**
 * Builds the table metadata of a new vnode for a restore or a split. Schemas with their kept columns,
 * names and uids come from the mnode; tids and tags come from the image, the copy of the source vnode.
 */
import {
  ErrorCode,
  TaosError,
  exactText,
  invalidOperation,
  typeName,
  isStateTableName,
  sourceUidOf,
} from '@tdnode/common';
import {
  EncodedTables,
  decodeChanges,
  type Change,
  type SchemaExpiry,
  type SeedEnd,
  type SeedPiece,
} from '@tdnode/contracts';
import { Meta, NO_EXPIRY, type MetaSchema } from '../meta/meta.ts';
import { TableMap } from '../meta/table-map.ts';
import { encodeTags } from '../meta/tag-codec.ts';
import { findWidenedColumn } from '../meta/widened-column.ts';

/** The result of `selectTables`. */
export interface Selection {
  readonly meta: Meta;
  /** The tids that the image has assigned and that are not selected. */
  readonly droppedTids: readonly number[];
  /**
   * Uids of the wanted child tables that the image lacks. They are not created, since their tags
   * are stored nowhere else.
   */
  readonly missing: readonly number[];
}

/** The tables that the mnode has listed: first in `pieces`, and then in `catalog`. */
interface WantedTables extends Pick<SeedEnd, 'catalog' | 'uidShift' | 'uidPairs'> {
  readonly pieces?: readonly SeedPiece[];
}

/** The tables that are handled between two yields. */
export const STEP_TABLES = 1024;
const NO_TAGS = new Uint8Array(0);

/**
 * Selects the wanted tables from an image, and yields between short steps. For a split, `split` is
 * the new vgroup's id, and this throws unless the image marks each wanted table as moved to that
 * vgroup; otherwise the old vgroup might still accept writes to the table.
 */
export function* selectTables(
  image: Meta,
  wanted: WantedTables,
  split: number | undefined,
): Generator<void, Selection> {
  const meta = new Meta();
  const { listed, listedOf, absent } = yield* listTables(image, wanted, split, meta);
  meta.tracksRemovals = image.tracksRemovals;
  // The new vgroup of a split inherits the mnode's tag set, which stays complete only while the
  // `TagGuard` is on.
  meta.tagGuard.isOn = split !== undefined && image.tagGuard.isOn;
  const schemas = new Map(Array.from(meta.schemas(), (schema) => [schema.number, schema]));
  const droppedTids: number[] = [];
  for (let tid = 1; tid < image.tables.end; tid++) {
    if (tid % STEP_TABLES === 0) yield;
    const entry = listedOf[tid]!;
    if (entry === 0) {
      droppedTids.push(tid);
      continue;
    }
    const schema = schemas.get(listed.schema(entry))!;
    if (schema.tids.size === 0) {
      const copied = image.schemaOf(tid)!;
      requireWideEnough(schema, copied);
      schema.expiry = split === undefined ? restoredExpiry(copied) : copied.expiry;
    }
    const name = listed.name(entry);
    const tags = stateTags(schema, name) ?? image.tables.tags(tid);
    meta.restoreTable(schema, { uid: listed.uid(entry), name, tags }, tid);
  }
  meta.tables.skipTo(image.tables.end);
  const missing: number[] = [];
  for (const entry of absent) {
    const schema = schemas.get(listed.schema(entry))!;
    const uid = listed.uid(entry);
    if (schema.isSupertable) missing.push(uid);
    else meta.restoreTable(schema, { uid, name: listed.name(entry), tags: encodeTags([], []) });
  }
  return { meta, droppedTids, missing };
}

/** The wanted tables, without an object for each. */
interface Listing {
  /** Their uids, schemas and names. An entry is a tid of this map. */
  readonly listed: TableMap;
  /** By the image's tid: its entry, or 0 if it is not wanted. */
  readonly listedOf: Uint32Array;
  /** The entries that the image lacks. */
  readonly absent: readonly number[];
}

/** Finds the wanted tables in the image, and adds their schemas to `meta`. */
function* listTables(
  image: Meta,
  wanted: WantedTables,
  split: number | undefined,
  meta: Meta,
): Generator<void, Listing> {
  const pieces = [...(wanted.pieces ?? []), wanted];
  const imageUids = new Map<number, number>();
  for (const { uidPairs } of pieces) {
    const pairs = new Float64Array(new Uint8Array(uidPairs ?? []).buffer);
    for (let at = 0; at < pairs.length; at += 2) imageUids.set(pairs[at]!, pairs[at + 1]!);
    yield;
  }
  const listed = new TableMap();
  const listedOf = new Uint32Array(image.tables.end);
  const absent: number[] = [];
  for (const change of changesOf(pieces)) {
    if (change.kind === 'putSchema' || change.kind === 'keepColumns') meta.apply(change);
    if (change.kind !== 'createTables') continue;
    const { number } = meta.schema(change.schemaUid)!;
    for (const table = EncodedTables.of(change.tables).rows(); table.next();) {
      const { uid, name } = table;
      const tid = image.tables.find(imageUids.get(uid) ?? uid - wanted.uidShift);
      if (split !== undefined && (tid === 0 || image.marks.moved.get(uid) !== split))
        throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
          detail: `the old vgroup has not released table ${exactText(name)}`,
        });
      const entry = listed.add({ uid, name, tags: NO_TAGS }, number);
      if (tid === 0) absent.push(entry);
      else listedOf[tid] = entry;
      if (entry % STEP_TABLES === 0) yield;
    }
  }
  return { listed, listedOf, absent };
}

/** Decodes each piece only when it is reached. */
function* changesOf(pieces: readonly Pick<SeedPiece, 'catalog'>[]): Generator<Change> {
  for (const { catalog } of pieces) yield* decodeChanges(catalog);
}

/** Restored rows get a new grace period, in which `keep` can be raised. */
function restoredExpiry({ expiry: { removedBefore } }: MetaSchema): SchemaExpiry {
  return removedBefore > -Infinity ? { ...NO_EXPIRY, removedBefore } : NO_EXPIRY;
}

/** A vgroup whose clock was behind the mnode's may have a widening that the restored catalog lacks. */
function requireWideEnough(wanted: MetaSchema, copied: MetaSchema): void {
  const column = findWidenedColumn(copied, wanted.schema.columns);
  if (column === undefined) return;
  throw invalidOperation(
    'restore failed',
    `${column.name} of ${copied.name} became ${typeName(column.type)} at about that time; choose an earlier or later one`,
  );
}

/** A state table's tag is the uid of its source table. A restore changes that, and puts the new one in the name. */
function stateTags(schema: MetaSchema, name: Uint8Array): Uint8Array | undefined {
  if (!isStateTableName(schema.name)) return undefined;
  return encodeTags([schema.schema.tags[0]!.colId], [sourceUidOf(exactText(name))]);
}
