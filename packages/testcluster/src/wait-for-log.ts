import { until } from '@tdnode/testkit';
import type { LocalDnode } from './local-dnode.ts';

/** Waits until the whole log of a dnode, or of one of several, has a text or a pattern. Returns the match and its groups. */
export async function waitForLog(
  dnodes: LocalDnode | readonly LocalDnode[],
  wanted: string | RegExp,
): Promise<readonly string[]> {
  let match: readonly string[] | null = null;
  await until(() => {
    const log = [dnodes]
      .flat()
      .map((dnode) => dnode.log.text)
      .join('');
    if (typeof wanted !== 'string') match = wanted.exec(log);
    else if (log.includes(wanted)) match = [wanted];
    return match !== null;
  }).catch((cause: unknown) => {
    throw new Error(`no log has ${String(wanted)}`, { cause });
  });
  return match!;
}
