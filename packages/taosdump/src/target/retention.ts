/** Tells the rows that the dumped database would have lost by now from those that only the target lacks. */
import type { SqlClient } from '@tdnode/client';
import { clusterCatalog } from '../catalog/catalog-reader.ts';
import { keepOf } from '../catalog/read-catalog.ts';
import type { SelectedSchema } from '../selection.ts';
import type { TargetDatabase } from './read-target.ts';

/** The days for which the cluster keeps the rows of a schema. */
export async function targetKeepDays(
  client: SqlClient,
  { db, name }: SelectedSchema,
  target: TargetDatabase,
): Promise<number> {
  if (!target.supertables.has(name)) return target.keepDays;
  const { keep = Infinity } = await keepOf(clusterCatalog(client), db, name);
  return Math.min(keep, target.keepDays);
}

/** Says that the cluster keeps a schema's rows for fewer days than the original, or returns undefined. */
export function shorterKeep(schema: SelectedSchema, targetDays: number): string | undefined {
  const ofDatabase = schema.database.options.find(([name]) => name === 'keep')?.[1] ?? Infinity;
  const days = Math.min(Number(ofDatabase), schema.def.keep ?? Infinity);
  if (targetDays >= days) return undefined;
  return `${schema.db}.${schema.name} keeps ${targetDays} days, fewer than the original`;
}
