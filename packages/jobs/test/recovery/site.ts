/** A dnode with a backup target, and a second cluster on the same target. */
import { mkdirSync, renameSync } from 'node:fs';
import { startCluster, startDnode, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { FastClock, sql, temporaryFolder, until } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Moment } from './history.ts';

/** The time of row 0, an even minute. Row n is n seconds later. */
export const FIRST_MS = Math.floor(Date.now() / 86_400_000 - 2) * 86_400_000;

/** The only reasons for which a restore may be refused. */
const GAP = /cannot be restored to that time: .*(?:reach|earliest backup|lacks)/u;

/** The servers and folders of one run. */
export class Site {
  readonly folder = temporaryFolder('recovery');
  readonly clock = new FastClock();
  /** The cluster of `main`. */
  cluster!: LocalCluster;
  main!: LocalDnode;
  other!: LocalDnode;
  isTargetAway = false;
  /** What the ids of the main cluster's backups end with. */
  #tag = '';

  async start(): Promise<void> {
    mkdirSync(`${this.folder}/target`);
    const backupTarget = `file://${this.folder}/target`;
    const streams = {
      maxFirstStreamCompDelay: 1000,
      maxStreamCompDelay: 100,
      retryStreamCompDelay: 500,
    };
    const vgroups = { minTablesPerVnode: 4, maxVgroupsPerDb: 2, splitGrace: 2 };
    const settings = {
      numOfMnodes: 1,
      balance: 0,
      backupTarget,
      backupWal: 1,
      backupWalInterval: 1,
      ...streams,
      ...vgroups,
    };
    this.cluster = await startCluster({ settings, clock: this.clock });
    this.main = this.cluster.first;
    this.other = await startDnode({ backupTarget }, this.clock);
  }

  /** Unmounts or mounts the target. */
  setTargetAway(isAway: boolean): void {
    if (isAway === this.isTargetAway) return;
    const paths = [`${this.folder}/target`, `${this.folder}/away`] as const;
    renameSync(paths[Number(!isAway)]!, paths[Number(isAway)]!);
    this.isTargetAway = isAway;
  }

  /** Runs a job on the main cluster, which refuses them just after a start. Returns its message. */
  async job(statement: string): Promise<string> {
    let message = '';
    await until(async () => {
      const response = await this.main.sql(statement);
      message = response.desc ?? String(response.data![0]!.at(-1));
      if (response.status === 'succ' || /not ready/iu.test(message))
        return response.status === 'succ';
      throw new Error(`${statement}: ${message}`);
    });
    return message;
  }

  /** Creates the topic and the continuous query. */
  async createReaders(): Promise<void> {
    await sql(this.main, 'create topic power_rows as select ts, v from power.m');
    await sql(
      this.main,
      'create stream counts fill_history 1 into results.minutes as select count(*) as n from power.m interval(1m)',
    );
  }

  /** Waits until no job prevents the rename. */
  async renameDatabase(name: string, newName: string): Promise<void> {
    await until(async () => {
      const response = await this.main.sql(`alter database ${name} rename to ${newName}`);
      expect(response.desc).toBeUndefined();
    });
  }

  async backUp(): Promise<void> {
    this.#tag = /-(\w+) of/u.exec(await this.job('backup database power'))![1]!;
  }

  /** Restores a moment, and compares the rows. Only a moment that is not archived may be refused. */
  async expectRestore(server: LocalDnode, moment: Moment): Promise<void> {
    const { db, supertable, time, rows, isArchived } = moment;
    const restore = (from = '') =>
      server.sql(`restore database ${db} as probe ${from} until ${time}`);
    let response = await restore();
    const choice = new RegExp(`from '\\w+-${this.#tag}'`, 'u').exec(response.desc ?? '');
    if (choice !== null) response = await restore(choice[0]);
    if (response.status === 'error') {
      expect({ isArchived, time, refusal: response.desc }).toEqual({
        isArchived: false,
        time,
        refusal: expect.stringMatching(GAP),
      });
      return;
    }
    expect(await storedRows(server, 'probe', supertable), `as of ${time}`).toEqual(rows);
    expect(response.data![0]!.at(-1)).toContain(`with ${rows.length} rows`);
    await sql(server, 'drop database probe');
    await sql(server, 'purge database probe');
  }
}

/** A database's rows, in the form of `rowsOf`. */
export async function storedRows(
  server: LocalDnode,
  db: string,
  supertable = 'm',
): Promise<string[]> {
  const rows = await sql(server, `select tbname, v, w from ${db}.${supertable}`);
  return rows.map((row) => row.join(':')).sort();
}
