/** A server whose supertable `d.m` has history that only rollups keep. */
import { MS_PER_DAY, type SqlDialect } from '@tdnode/common';
import type { RequestContext } from '@tdnode/coordinator';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { onTestFinished } from 'vitest';

/** The midnight at which the clock starts. */
const TODAY = Date.UTC(2023, 10, 1);

export const HOUR = 3_600_000;

/** The midnight that many days before the clock's start. */
export function ago(days: number): number {
  return TODAY - days * MS_PER_DAY;
}

/** Table `a` has a row of 10 at the start of each of the last 60 days, except for 9999 on the first. */
export class ExpiredHistory {
  readonly server: DirectServer;

  /** Runs these statements after the insert, and lets the rollups catch up. */
  static async open(...statements: readonly string[]): Promise<ExpiredHistory> {
    const clock = new ManualClock(TODAY + HOUR);
    const { server } = await openWithTables(clock, 'keep 3650 days 100', { dropGrace: 0 });
    onTestFinished(() => server.close());
    const history = new ExpiredHistory(server);
    const rows = Array.from({ length: 60 }, (_, i) => `(${ago(60 - i)}, ${i === 0 ? 9999 : 10})`);
    await history.run(`insert into a (ts, v) values ${rows.join(' ')}`, ...statements);
    return history;
  }

  private constructor(server: DirectServer) {
    this.server = server;
  }

  /** Runs statements, and lets the rollups follow them. */
  async run(...statements: readonly string[]): Promise<void> {
    for (const text of statements) await this.server.sql(text);
    for (let i = 0; i < 4; i++) await this.server.advance(20_000);
  }

  /** Shortens the `keep` of `m`, and waits until the rows before it are removed. */
  async expire(days: number): Promise<void> {
    await this.run(`alter stable m keep ${days}`, 'flush database d');
    await this.server.advanceUntil(60_000, async () => {
      await this.server.sql('flush database d');
      return (await this.removedBefore('m')) > ago(days + 1);
    });
  }

  /** The time from which `keep` has removed no row of a supertable. */
  async removedBefore(name: string): Promise<number> {
    const [supertable, child] = await this.server.environment.mnode.tables('d', [name, 'a']);
    const request = { vgId: child!.vgId, schemaUids: [supertable!.uid] };
    return (await this.server.vnodes.removedBefore(request))[0]!;
  }

  /** The first row of a query that must have no warning. */
  async whole(sql: string): Promise<unknown[]> {
    const { rows, warning } = await this.server.query(sql);
    if (warning !== undefined) throw new Error(`${sql}: ${warning}`);
    return rows[0]!.map((value) => (typeof value === 'bigint' ? Number(value) : value));
  }

  /** Runs any statement, and returns its warning. */
  async warningOf(
    sql: string,
    context: Partial<RequestContext> & { readonly dialect?: SqlDialect } = {},
  ): Promise<string | undefined> {
    const result = await this.server.coordinator.execute(Buffer.from(sql), {
      user: 'root',
      password: '',
      pathDb: 'd',
      dialect: 3,
      signal: undefined,
      clientAddress: '127.0.0.1',
      ...context,
    });
    if (result.kind === 'rows') for await (const _ of result.batches);
    return result.warning;
  }
}
