/** What the restores of tables and of a vgroup have in common. */
import type { DbOptions } from '@tdnode/common';
import type { SdbRecord } from '@tdnode/contracts';
import type { Job } from '../jobs.ts';
import { piecesOfFiles, type NewVgroup, type NewVgroups } from '../vgroups/new-vgroups.ts';
import type { RestorePoint } from './restore-point.ts';

/** What one statement restores from one restore point. */
export interface RestorePart {
  readonly point: RestorePoint;
  /** The vgroups of the point whose rows it needs. */
  readonly sourceIds: readonly number[];
  /** Whether it restores a vgroup, and not tables wherever they are. */
  readonly isOfVgroup: boolean;
  /** Differences from the backup. They are complete after `records`. */
  readonly remarks: readonly string[];
  /** Seeds and opens the vnodes. */
  build(building: NewVgroups): Promise<void>;
  /**
   * Logs in advance the tables that would make the result of `records` slow to apply. No checkpoint
   * may come between `stage` and `records`, because it discards staged tables.
   */
  stage?(): Promise<void>;
  /** Must be proposed in the same event loop iteration. Throws if the catalog no longer fits. */
  records(): SdbRecord[];
  /** Says what was restored. */
  summary(): string;
}

/** Begins the seeds of a new vgroup, and sends them the snapshot and the WAL of an old one. */
export async function sendImage(
  job: Job,
  { point, oldId }: { readonly point: RestorePoint; readonly oldId: number },
  vgroup: NewVgroup,
  options: DbOptions,
): Promise<void> {
  const source = point.sourceOf(oldId);
  const expectedBytes = source.files.reduce((sum, { size }) => sum + size, 0);
  await vgroup.begin({ options, expectedBytes });
  await vgroup.write(piecesOfFiles(source.files, point));
  for await (const bytes of point.records(source)) {
    await vgroup.replay(bytes);
    job.doneBytes += bytes.length;
  }
}
