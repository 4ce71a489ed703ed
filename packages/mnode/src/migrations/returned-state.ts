import type { Context } from '../context.ts';
import { migrate } from './migrate.ts';

/**
 * Migrates what a commit has just brought into the catalog from a dropped database, a backup or a
 * dump. Must be called in the event loop iteration of that commit, which `committing` stands for.
 */
export async function withMigration(context: Context, committing: Promise<unknown>): Promise<void> {
  const { sdb, cluster } = context;
  await Promise.all([committing, migrate({ sdb, settings: cluster.settings })]);
}
