import { DB_OPTIONS, type DbOptions } from '@tdnode/common';

/**
 * Returns a backup's database options without those that a cluster cannot store at its feature
 * level, and a remark for each loss that a user would notice.
 */
export function storableOptions(
  backedUp: DbOptions,
  level: number,
): { readonly options: DbOptions; readonly remarks: readonly string[] } {
  const options = { ...backedUp };
  const remarks: string[] = [];
  for (const { name, field, level: needed = 0 } of DB_OPTIONS) {
    if (field === undefined || level >= needed) continue;
    if (options[field] === undefined) continue;
    Reflect.deleteProperty(options, field);
    remarks.push(`the option ${name} is left out, because it needs feature level ${needed}`);
  }
  return { options, remarks };
}
