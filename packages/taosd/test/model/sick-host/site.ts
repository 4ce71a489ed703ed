import { waitAtMost } from '@tdnode/common';
import { pause, until, type SqlResponse, isResponding } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';
import { TestCluster } from '../../cluster-harness.ts';
import { type Taosd } from '../../harness.ts';

/** Ends waits during a fault, before a dnode with a hung disk exits and so becomes a dead one. */
export const FAULT_LIMIT_MS = 60_000;
const READY_TIMEOUT_MS = 3000;
const DNODES = 3;
/** Fewer than dnodes, so that one dnode leads none. */
const VGROUPS = 2;
const TABLES_PER_VGROUP = 4;

export interface Table {
  readonly name: string;
  readonly vgId: number;
}

export interface Leaders {
  readonly ofMnodes: Taosd;
  readonly byVgroup: ReadonlyMap<number, Taosd>;
}

/** Three dnodes with three mnodes, and a database `d` at `replica 3 quorum 2` with the supertable `s`. */
export class Site {
  readonly dnodes: readonly Taosd[];
  readonly electionTimeoutMs: number;
  /** One child table of `s` in each vgroup. */
  readonly tables: Table[] = [];

  private constructor(dnodes: readonly Taosd[], electionTimeoutMs: number) {
    this.dnodes = dnodes;
    this.electionTimeoutMs = electionTimeoutMs;
  }

  /** The dnodes run until the current test finishes. */
  static async start(
    program: string,
    electionTimeoutMs: number,
    walOptions: string,
  ): Promise<Site> {
    const settings = {
      numOfMnodes: DNODES,
      electionTimeout: electionTimeoutMs,
      maxVgroupsPerDb: VGROUPS,
      minTablesPerVnode: TABLES_PER_VGROUP,
    };
    const cluster = new TestCluster(settings, program);
    onTestFinished(() => cluster.dispose());
    for (let i = 0; i < DNODES; i++) await cluster.join();
    const site = new Site(cluster.dnodes, electionTimeoutMs);
    await site.#createTables(walOptions);
    return site;
  }

  idOf(dnode: Taosd): number {
    return this.dnodes.indexOf(dnode) + 1;
  }

  others(dnode: Taosd): Taosd[] {
    return this.dnodes.filter((other) => other !== dnode);
  }

  /** Waits until every dnode is ready, and every replica of the vgroups and mnodes is in sync. */
  async untilHealthy(): Promise<Leaders> {
    let leaders: Leaders | undefined;
    await until(async () => {
      for (const dnode of this.dnodes)
        expect(await isReady(dnode), `dnode ${this.idOf(dnode)} is ready`).toBe(true);
      const mnodes = await this.#execute('show mnodes');
      const vnodes = await this.#execute('show cluster vnodes');
      const ofMnodes = this.#leaderOf(mnodes.map(([id, , role]) => ({ id, role })));
      const byVgroup = new Map<number, Taosd>();
      for (const { vgId } of this.tables) {
        const replicas = vnodes.filter(([vnode]) => vnode === vgId);
        byVgroup.set(vgId, this.#leaderOf(replicas.map(([, id, , role]) => ({ id, role }))));
      }
      leaders = { ofMnodes, byVgroup };
    });
    return leaders!;
  }

  #leaderOf(replicas: readonly { id: unknown; role: unknown }[]): Taosd {
    expect(replicas.map(({ role }) => role).toSorted()).toEqual(['master', 'slave', 'slave']);
    const { id } = replicas.find(({ role }) => role === 'master')!;
    return this.dnodes[Number(id) - 1]!;
  }

  async #createTables(walOptions: string): Promise<void> {
    // With `update 0`, the router may repeat an insert whose outcome it does not know.
    await this.#execute(
      `create database if not exists d replica 3 quorum 2 update 1 ${walOptions}`,
    );
    await this.#execute('create table if not exists d.s (ts timestamp, v int) tags (g int)');
    await this.#execute('create table if not exists d.growing (ts timestamp, v int) tags (g int)');
    for (let i = 0; i < VGROUPS * TABLES_PER_VGROUP; i++)
      await this.#execute(`create table if not exists d.t${i} using d.s tags (0)`);
    for (const row of await this.#execute('show d.tables')) {
      const table = { name: String(row[0]), vgId: Number(row.at(-1)) };
      if (!this.tables.some(({ vgId }) => vgId === table.vgId)) this.tables.push(table);
    }
    expect(this.tables).toHaveLength(VGROUPS);
  }

  #execute(text: string): Promise<NonNullable<SqlResponse['data']>> {
    return untilAccepted(this.dnodes[0]!, text);
  }
}

/** A dnode whose main thread hangs does not answer, which a load balancer also takes for a no. */
export async function isReady(dnode: Taosd): Promise<boolean> {
  return (await waitAtMost(READY_TIMEOUT_MS, isResponding(`${dnode.rest}/-/ready`))) === true;
}

/** Sends a statement once. A timeout or a broken connection gives an error without a code. */
export function send(dnode: Taosd, text: string, timeoutMs = FAULT_LIMIT_MS): Promise<SqlResponse> {
  return dnode
    .sql(text, '/rest/sqlt', AbortSignal.timeout(timeoutMs))
    .catch((error: unknown): SqlResponse => ({ status: 'error', desc: String(error) }));
}

/** Repeats a statement until it succeeds, since a busy machine can cause an election at any time. */
async function untilAccepted(
  dnode: Taosd,
  text: string,
): Promise<NonNullable<SqlResponse['data']>> {
  let response: SqlResponse | undefined;
  await until(async () => {
    response = await send(dnode, text);
    expect(response.status, `${text}: ${response.desc}`).toBe('succ');
  });
  return response!.data ?? [];
}

/** Repeats each of `steps` side by side, with pauses of `paceMs`, until `work` has ended. */
export async function repeatDuring<T>(
  steps: readonly (() => Promise<unknown>)[],
  paceMs: number,
  work: () => Promise<T>,
): Promise<T> {
  let hasEnded = false;
  const loops = steps.map(async (step) => {
    while (!hasEnded) {
      await step();
      await pause(paceMs);
    }
  });
  const working = work().finally(() => (hasEnded = true));
  await Promise.all([working, ...loops]);
  return working;
}
