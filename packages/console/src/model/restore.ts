/** The statements that restore from a backup. Pure. */
import { quoteName, quoteText } from './quote.ts';

/**
 * Starts a job that restores `object`, which is SQL such as `database a as b`. `until`, `keep`
 * and `grants` are as the user entered them, and left out if empty.
 */
export function restoreSql(
  object: string,
  backupId: string,
  { until = '', keep = '', grants = '' }: Readonly<Record<string, string>>,
): string {
  const [time, days] = [until.trim(), keep.trim()];
  return [
    `restore ${object} from ${quoteText(backupId)}`,
    time !== '' && `until ${quoteText(time)}`,
    // The server refuses a string here, and says that it expects a number of days.
    days !== '' && `keep ${/^\d+$/u.test(days) ? days : quoteText(days)}`,
    grants !== '' && 'with grants',
    'async',
  ]
    .filter(Boolean)
    .join(' ');
}

/** `d.a as e.b`, or only `d.a` if both names are the same. Each name is given in its parts. */
export function renameSql(source: readonly string[], target: readonly string[]): string {
  const from = source.map(quoteName).join('.');
  const to = target.map(quoteName).join('.');
  return from === to ? from : `${from} as ${to}`;
}

/** The first of `d`, `d_restored`, `d_restored2`, … that is not taken, since a restore overwrites nothing. */
export function freeName(db: string, taken: readonly string[]): string {
  let name = db;
  for (let n = 1; taken.includes(name); n++) name = `${db}_restored${n === 1 ? '' : n}`;
  return name;
}
