import { KEEP_MAX, type DbOptions } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { printName, type AlterDatabase } from '@tdnode/sql';
import { stateOf, type Context } from '../context.ts';

/**
 * The warning for a list such as `keep 30,90,365` of which only the first value has counted, as in
 * TDengine 2.1. Its author probably means tiers of disks, and expects rows to last until the
 * longest. Call it after the statement, with the options from before it.
 */
export function keepListWarning(
  context: Context,
  { name, options }: AlterDatabase,
  before: DbOptions,
): string | undefined {
  const written = options.findLast((option) => option.name === 'keep');
  const db = stateOf(context).dbs.get(name);
  // The database may have been dropped while the statement was being committed.
  if (written === undefined || db === undefined) return undefined;
  const list = written.values.map(({ text }) => Number(text));
  const longest = Math.min(KEEP_MAX, Math.max(...list));
  const [kept] = db.options.keep;
  if (kept >= longest) return undefined;

  const [former] = before.keep;
  const effect = `keep ${list.join()} keeps only ${kept} days, because there are no tiers of disks and the first value counts`;
  const loss = kept < former ? `; keep was ${former}, and ${fateOfExpiredRows(context)}` : '';
  const remedy = `alter database ${printName(name)} keep ${longest}`;
  return `${effect}${loss}; to keep ${longest} days, run: ${remedy}`;
}

function fateOfExpiredRows(context: Context): string {
  const { dropGraceMs } = context.config;
  const hasGrace = dropGraceMs > 0 && stateOf(context).featureLevel >= Level.retentionCutoff;
  return hasGrace
    ? `the rows that have now expired come back if it is raised within ${dropGraceMs / 1000} s (dropGrace)`
    : 'the rows that have now expired are being removed, after which only a backup has them';
}
