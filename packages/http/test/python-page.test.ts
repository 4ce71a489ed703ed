/**
 * The request of the pandas example in docs/connect/python.md. Debian 12 has no pyarrow, so the
 * tests of real clients cannot run that example.
 */
import { readFileSync } from 'node:fs';
import { startDnode } from '@tdnode/testcluster';
import { tableFromIPC } from 'apache-arrow';
import { expect, test } from 'vitest';

const PAGE = readFileSync(new URL('../../../docs/connect/python.md', import.meta.url), 'utf8');
const REQUEST =
  /requests\.post\('(?<url>[^']+)', '(?<sql>[^']+)', auth=\('(?<user>\w+)', '(?<password>\w+)'\),\s+headers=\{'Accept': '(?<accept>[^']+)'\}\)/u;

test("the pandas example's request returns an Arrow stream", async () => {
  const dnode = await startDnode();
  await dnode.sql('create database power');
  await dnode.sql('create table power.meters (ts timestamp, current float) tags (place binary(8))');
  await dnode.sql("insert into power.d1 using power.meters tags ('Beijing') values (now, 10.5)");

  const { url, sql, user, password, accept } = REQUEST.exec(PAGE)!.groups!;
  const response = await fetch(dnode.rest + new URL(url!).pathname, {
    method: 'POST',
    body: sql!,
    headers: {
      accept: accept!,
      authorization: `Basic ${btoa(`${user}:${password}`)}`,
      // The default of Python's requests.
      'accept-encoding': 'gzip, deflate',
    },
  });

  // In requests, `content` is decompressed, as the body of fetch is. `raw` is not.
  expect(response.headers.get('content-encoding')).toBe('gzip');
  expect(PAGE).toContain('open_stream(answer.content)');
  const table = tableFromIPC(await response.arrayBuffer());
  expect(table.toArray()).toMatchObject([{ current: 10.5, place: 'Beijing' }]);
});
