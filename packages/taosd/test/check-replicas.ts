/** The last step of cluster tests: `check database` must find equal replicas. */
import { expect } from 'vitest';
import { pause, type SqlAnswer } from './harness.ts';

/** How long replicas may take to come back or to be repaired. */
const PATIENCE_MS = 120_000;
const STATUS = 2;

/** A dnode of any of the test harnesses. */
interface Dnode {
  sql(text: string): Promise<SqlAnswer> | SqlAnswer;
}

/**
 * Waits until all replicas of `db` can be compared, except those on `stoppedDnodes` (ids). A difference fails at once; a
 * replica that is unavailable or damaged gets time to recover.
 */
export async function expectEqualReplicas(
  dnode: Dnode,
  db: string,
  stoppedDnodes: readonly number[] = [],
): Promise<void> {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const answer = await dnode.sql(`check database ${db}`);
    const replicas = (answer.data ?? []).filter(([, id]) => !stoppedDnodes.includes(Number(id)));
    const message = `check database ${db}: ${JSON.stringify(answer.data ?? answer)}`;
    const statuses = replicas.map((replica) => replica[STATUS]);
    expect(statuses, message).not.toContain('differs');
    if (statuses.length > 0 && statuses.every((status) => status === 'ok')) return;
    if (Date.now() > deadline) throw new Error(message);
    await pause(250);
  }
}
