/** Runs statements on coordinators, with and without their caches. */
import { TaosError } from '@tdnode/common';
import { Coordinator } from '@tdnode/coordinator';
import { allRowsOf, type LocalDnode } from '@tdnode/testcluster';

/** The sorted rows of a statement in database `d`, or its error code. */
export type Outcome = string[] | number;

/** Runs a statement, by default as root and in dialect 3. */
export async function outcomeOf(
  coordinator: Coordinator,
  text: string,
  { user = 'root', dialect = 3 } = {},
): Promise<Outcome> {
  try {
    const context = { user, password: '', pathDb: 'd', dialect, clientAddress: '127.0.0.1' };
    const result = await coordinator.execute(Buffer.from(text), context);
    return result.kind === 'affected' ? [] : (await allRowsOf(result.batches)).map(String).sort();
  } catch (error) {
    if (error instanceof TaosError) return error.code;
    throw error;
  }
}

/** A coordinator whose selects ask the mnode each time, and go to all vgroups. */
export function uncached({ core: { coordinatorOptions } }: LocalDnode): Coordinator {
  const mnode = new Proxy(coordinatorOptions.mnode, {
    get: (target, key) =>
      key === 'freshness' ? undefined : (target[key]?.bind?.(target) ?? target[key]),
  });
  return new Coordinator({ ...coordinatorOptions, mnode });
}
