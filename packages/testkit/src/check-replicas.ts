/** The last step of cluster tests: `check database` must find equal replicas. */
import { deepStrictEqual } from 'node:assert';
import type { SqlResponse } from './server-client.ts';
import { until } from './wait.ts';

const STATUS = 2;

/** A dnode of any of the test harnesses. */
interface Dnode {
  sql(text: string): Promise<SqlResponse> | SqlResponse;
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
  await until(async () => {
    const answer = await dnode.sql(`check database ${db}`);
    const replicas = (answer.data ?? []).filter(([, id]) => !stoppedDnodes.includes(Number(id)));
    const message = `check database ${db}: ${JSON.stringify(answer.data ?? answer)}`;
    const statuses = new Set(replicas.map((replica) => replica[STATUS]));
    if (statuses.has('differs')) throw new Error(message);
    deepStrictEqual([...statuses], ['ok'], message);
  });
}
