/** How continuous queries depend on the tags of their sources. */
import { hasColumn, isColumn } from '@tdnode/sql';
import type { SdbState } from '../sdb/state.ts';
import { selectOfStream, sourceReaders, type SourceReader } from '../sdb/stream-sources.ts';

/** The tags that decide in which results a table's rows count. Undefined if each table has its own. */
export function decidingTagIds({ stream, schema }: SourceReader): number[] | undefined {
  const { partitionBy, where } = selectOfStream(stream).branches[0]!;
  if (partitionBy.some((key) => isColumn(key, 'tbname'))) return undefined;
  const clauses = where === undefined ? partitionBy : [...partitionBy, where];
  return schema.schema.tags
    .filter(({ name }) => hasColumn(clauses, name))
    .map(({ colId }) => colId);
}

/** The result tables whose stored windows depend on the values that these tags had when they were computed. */
export function resultsByTags(
  state: SdbState,
  schemaUid: number,
  tagIds: readonly number[],
): { db: string; name: string }[] {
  return sourceReaders(state).flatMap(({ key, stream, schema: source }) => {
    if (source.uid !== schemaUid || stream.rollup !== undefined) return [];
    const { partitionBy, where, window } = selectOfStream(stream).branches[0]!;
    // Only intervals that are partitioned by tags keep results under the former values. Other
    // windows are cut again, and the result table of a single source table takes its new tags.
    const keepsKeys = window?.kind === 'interval' && !hasColumn(partitionBy, 'tbname');
    const clauses = [...(keepsKeys ? partitionBy : []), ...(where === undefined ? [] : [where])];
    const tags = source.schema.tags.filter(({ colId }) => tagIds.includes(colId));
    if (!tags.some(({ name }) => hasColumn(clauses, name))) return [];
    return { db: key.db, name: state.dbs.get(key.db)!.schemaByUid.get(key.uid)!.name };
  });
}
