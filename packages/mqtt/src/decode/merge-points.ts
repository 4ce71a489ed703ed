import { MessageError, type Decoded, type Field, type Row } from './row.ts';

/**
 * Joins the points of one message that have the same table and time, which would replace each other.
 * Throws MessageError if two of them disagree.
 */
export function mergePoints(points: Decoded): Decoded {
  const merged = new Map<string, { readonly row: Row; readonly fields: Map<string, Field> }>();
  const rows = points.filter((point) => {
    if (typeof point === 'string' || Number.isNaN(point.seconds)) return true;
    const key = `${point.seconds} ${point.nanoseconds} ${point.series.table}`;
    if (!merged.has(key)) merged.set(key, { row: point, fields: new Map() });
    const { row, fields } = merged.get(key)!;
    // Different tags under one table name are told apart by `TableOwners`.
    if (Buffer.compare(row.series.bytes, point.series.bytes) !== 0) return true;
    for (const field of point.fields) {
      if ((fields.get(field.name) ?? field).value !== field.value)
        throw new MessageError(
          `two rows have the same table and time, but differ in "${field.name}": tell them apart with tags (…)`,
        );
      fields.set(field.name, field);
    }
    return row === point;
  });
  for (const { row, fields } of merged.values()) row.fields = [...fields.values()];
  return rows;
}

/** False if the rows' times ascend, or are still to be decided by their arrival or their order. */
export function mayShareTimes(rows: Decoded): boolean {
  let previous: Row | undefined;
  let ascends = true;
  for (const row of rows) {
    if (typeof row === 'string') continue;
    if (Number.isNaN(row.seconds) || row.repeat !== undefined) return false;
    if (previous !== undefined)
      ascends &&= (row.seconds - previous.seconds || row.nanoseconds - previous.nanoseconds) > 0;
    previous = row;
  }
  return !ascends;
}
