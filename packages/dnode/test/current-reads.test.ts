/** A write through one dnode is read at once through every other. Each dnode has a concurrent writer. */
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, expectEqualReplicas } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

const ROUNDS = 40;
const START_MS = 1_600_000_000_000;

const cluster = await startCluster({ dnodes: 3, settings: { slaveQuery: 1 } });
beforeAll(async () => {
  for (const quorum of [1, 2]) {
    const db = `q${quorum}`;
    await sql(cluster.first, `create database ${db} replica 3 quorum ${quorum}`);
    await sql(cluster.first, `create table ${db}.s (ts timestamp, v int) tags (g int)`);
    for (let t = 0; t < 3; t++)
      await sql(cluster.first, `create table ${db}.t${t} using ${db}.s tags (0)`);
  }
});

/** Writes rows, tags and deletes through one dnode; every read must show them. */
async function writeAndRead(dnode: LocalDnode, table: string, supertable: string): Promise<void> {
  const readers = [...cluster.dnodes.filter((other) => other !== dnode), dnode];
  for (let i = 1; i <= ROUNDS; i++) {
    await sql(dnode, `insert into ${table} values (${START_MS + i}, ${i})`);
    for (const reader of readers)
      expect(await sql(reader, `select count(*), last(v) from ${table}`)).toEqual([[i, i]]);
    if (i % 10 !== 0) continue;
    await sql(dnode, `alter table ${table} set tag g = ${i}`);
    const name = table.slice(table.indexOf('.') + 1);
    for (const reader of readers) {
      const tagged = `select count(*) from ${supertable} where g = ${i} and tbname in ('${name}')`;
      expect(await sql(reader, tagged)).toEqual([[i]]);
    }
  }
  await sql(dnode, `delete from ${table} where ts > ${START_MS + 1}`);
  for (const reader of readers)
    expect(await sql(reader, `select count(*) from ${table}`)).toEqual([[1]]);
}

test.each([1, 2])('every dnode reads each acknowledged write, quorum %i', async (quorum) => {
  const clients = cluster.dnodes.map((dnode, i) =>
    writeAndRead(dnode, `q${quorum}.t${i}`, `q${quorum}.s`),
  );
  await Promise.all(clients);
  await expectEqualReplicas(cluster.first, `q${quorum}`);
});
