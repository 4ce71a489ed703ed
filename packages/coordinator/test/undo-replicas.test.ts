/** An undo goes on with another replica, and counts each row once. */
import { startCluster } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const FOLDER = '/data/vnode/vnode2/undo';
/** More than a page. */
const ROWS = 5000;

test('each replica can be the only sound one', async () => {
  const { dnodes } = await startCluster({ dnodes: 3 });
  const [first] = dnodes;
  await sql(first, 'create database d replica 3 quorum 2');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  const start = first.clock.now() - 3_600_000;
  const values = Array.from({ length: ROWS }, (_, i) => `(${Math.floor(start) + i}, ${i % 7})`);
  await sql(first, `insert into d.t values ${values.join(' ')}`);
  const content = () => sql(first, 'select count(*), sum(v) from d.t');
  const before = await content();
  for (const text of ['delete from d.t where ts > 0', 'update d.t set v = 1 where ts > 0'])
    for (const sound of dnodes) {
      await sql(first, text);
      await sql(first, 'flush database d');
      const id = Number((await sql(first, 'show dropped'))[0]![6]);
      for (const [i, { fs }] of dnodes.filter((one) => one !== sound).entries()) {
        const path = `${FOLDER}/${fs.list(FOLDER).find((name) => parseInt(name) === id)}`;
        const handle = fs.open(path, 'write');
        handle.truncate(handle.size() - 1);
        handle.close();
        if (i === 1) fs.unlink(path);
      }
      expect(await sql(first, `undo ${id}`)).toEqual([[ROWS]]);
      expect(await content()).toEqual(before);
      expect(await sql(first, 'show dropped')).toEqual([]);
    }
});
