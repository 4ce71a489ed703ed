import { isStringType, type SqlType, type Vector } from '@tdnode/common';
import { endOfValue, startOfText } from '@tdnode/contracts';
import { ColumnBuilder, TABLE_NAME } from '@tdnode/query';
import type { TableMap } from './table-map.ts';
import { findTag, offsetOf } from './tag-codec.ts';

/** One tag of these tables, or with `TABLE_NAME` their names. */
export function tagVector(
  tables: TableMap,
  tids: Uint32Array,
  colId: number,
  type: SqlType,
): Vector {
  const builder = new ColumnBuilder(tids.length, type);
  for (let i = 0; i < tids.length; i++) {
    const tid = tids[i]!;
    if (colId === TABLE_NAME) {
      const start = tables.nameStart(tid);
      builder.appendBytes(tables.nameChunk(tid), start, start + tables.nameLength(tid));
      continue;
    }
    const tags = tables.tagsChunk(tid);
    const at = isStringType(type) ? offsetOf(tags, colId, tables.tagsStart(tid)) : -1;
    if (at >= 0) builder.appendBytes(tags, startOfText(tags, at), endOfValue(tags, at));
    else builder.appendValue(findTag(tags, colId, tables.tagsStart(tid)), 1);
  }
  return builder.finish();
}
