/** Imports into a real server in this process, over its RPC port. */
import { SqlClient, collectRows } from '@tdnode/client';
import { timeZone } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { closeAfterFile, endPoint } from '@tdnode/testkit';
import {
  importCsv,
  parseImportOptions,
  previewCsv,
  type ImportJob,
  type ImportTarget,
} from '../src/index.ts';
import { setUp } from '../src/testing/fake-import.ts';

/** Starts a server with the database `d`, which is stopped after the file's last test. */
export async function openSite() {
  const dnode = await startDnode();
  const clientOf = (user: string, password: string): SqlClient => {
    const client = new SqlClient({
      endPoint: endPoint(dnode),
      user,
      password,
      dialect: 2,
      timezone: 'UTC',
    });
    closeAfterFile(() => client.close());
    return client;
  };
  const root = clientOf('root', 'taosdata');

  /** Runs statements in dialect 3, and returns the last one's rows. */
  async function run(...statements: string[]): Promise<unknown[][]> {
    let rows: unknown[][] = [];
    for (const sql of statements)
      ({ rows } = await collectRows(await root.execute(sql, { dialect: 3 })));
    return rows;
  }

  function jobOf(
    target: string | ImportTarget,
    data: string | Uint8Array,
    options: Record<string, string> = {},
    client = root,
  ): ImportJob {
    return {
      ...setUp(data).job,
      target: typeof target === 'string' ? { db: 'd', name: target } : target,
      options: parseImportOptions(options),
      zone: timeZone('UTC'),
      nowMs: dnode.clock.now(),
      maxWriteBytes: 2000,
      database: {
        createDatabase: async (sql) => {
          await client.execute(sql);
        },
        execute: async (sql) => {
          await client.execute(sql);
        },
        write: (rows) => client.importRows(rows),
        async query(sql) {
          const { columns, rows } = await collectRows(await client.execute(sql));
          return rows.map((row) =>
            Object.fromEntries(columns.map(({ name }, i) => [name, row[i]])),
          );
        },
      },
    };
  }

  await run('create database d keep 36500 update 0', 'use d');
  return {
    dnode,
    run,
    clientOf,
    load: (...job: Parameters<typeof jobOf>) => importCsv(jobOf(...job)),
    preview: (...job: Parameters<typeof jobOf>) => previewCsv(jobOf(...job), Infinity),
  };
}
