/**
 * Builds the table metadata of a new vnode for a restore or a split. Schemas with their kept columns,
 * names and uids come from the mnode; tids and tags come from the image, the copy of the source vnode.
 */
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  typeName,
  isStateTableName,
  sourceUidOf,
} from '@tdnode/common';
import { decodeChanges, type SeedEnd, type SeedPiece } from '@tdnode/contracts';
import { Meta, NO_EXPIRY, type MetaSchema } from '../meta/meta.ts';
import { encodeTags } from '../meta/tag-codec.ts';
import { findWidenedColumn } from '../meta/widened-column.ts';

const encoder = new TextEncoder();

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

interface KeptTable {
  readonly schema: MetaSchema;
  readonly uid: number;
  readonly name: string;
}

/**
 * Selects the wanted tables from an image. For a split, `split` is the new vgroup's id, and this
 * throws unless the image marks each wanted table as moved to that vgroup; otherwise the old vgroup
 * might still accept writes to the table.
 */
export function selectTables(
  image: Meta,
  wanted: WantedTables,
  split: number | undefined,
): Selection {
  const meta = new Meta();
  const kept = new Map<number, KeptTable>();
  const absent: KeptTable[] = [];
  const { uidShift, pieces = [] } = wanted;
  const imageUids = new Map<number, number>();
  for (const { uidPairs } of [...pieces, wanted]) {
    const pairs = new Float64Array(new Uint8Array(uidPairs ?? []).buffer);
    for (let at = 0; at < pairs.length; at += 2) imageUids.set(pairs[at]!, pairs[at + 1]!);
  }
  const changes = [...pieces, wanted].flatMap(({ catalog }) => decodeChanges(catalog));
  for (const change of changes) {
    if (change.kind === 'putSchema' || change.kind === 'keepColumns') meta.apply(change);
    if (change.kind !== 'createTables') continue;
    const schema = meta.schema(change.schemaUid)!;
    for (const { uid, name } of change.tables) {
      const tid = image.tables.find(imageUids.get(uid) ?? uid - uidShift);
      if (split !== undefined && (tid === 0 || image.marks.moved.get(uid) !== split))
        throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
          detail: `the old vgroup has not released table ${name}`,
        });
      if (tid === 0) absent.push({ schema, uid, name });
      else kept.set(tid, { schema, uid, name });
    }
  }
  meta.tracksRemovals = image.tracksRemovals;
  // The new vgroup of a split inherits the mnode's tag set, which needs the guard.
  meta.tagGuard.isOn = split !== undefined && image.tagGuard.isOn;
  // An mnode of release 0.5.0 leaves the kept columns of a split to the image.
  const inheritsKept = split !== undefined && !changes.some(({ kind }) => kind === 'keepColumns');
  for (const [tid, { schema }] of kept) {
    const copied = image.schemaOf(tid)!;
    requireWideEnough(schema, copied);
    if (inheritsKept) schema.keptColumns = copied.keptColumns;
    // Restored rows get a new grace period, in which `keep` can be raised.
    const { removedBefore } = copied.expiry;
    if (split !== undefined) schema.expiry = copied.expiry;
    else if (removedBefore > -Infinity) schema.expiry = { ...NO_EXPIRY, removedBefore };
  }
  const droppedTids: number[] = [];
  for (let tid = 1; tid < image.tables.end; tid++) {
    const table = kept.get(tid);
    if (table === undefined) droppedTids.push(tid);
    else add(meta, table, stateTags(table) ?? image.tables.tags(tid), tid);
  }
  meta.tables.skipTo(image.tables.end);
  for (const { schema, uid, name } of absent)
    if (!schema.isSupertable)
      meta.apply({ kind: 'createTables', schemaUid: uid, tables: [{ uid, name, tags: [] }] });
  const missing = absent.flatMap(({ schema, uid }) => (schema.isSupertable ? [uid] : []));
  return { meta, droppedTids, missing };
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
function stateTags({ schema, name }: KeptTable): Uint8Array | undefined {
  if (!isStateTableName(name)) return undefined;
  return encodeTags([schema.schema.tags[0]!.colId], [sourceUidOf(name)]);
}

function add(meta: Meta, { schema, uid, name }: KeptTable, tags: Uint8Array, tid: number): void {
  meta.restoreTable(schema, { uid, name: encoder.encode(name), tags, tid });
}
