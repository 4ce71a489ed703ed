/** What `/events` shows to a user, and for how long. */
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

const dnode = await startDnode();

function follow(login: string): Promise<Response> {
  return fetch(`${dnode.rest}/events`, { headers: { authorization: `Basic ${btoa(login)}` } });
}

beforeAll(async () => {
  for (const db of ['granted', 'withheld']) {
    await sql(dnode, `create database ${db}`);
    await sql(dnode, `create table ${db}.t (ts timestamp, v int)`);
  }
});

test('a wrong password gets no events', async () => {
  expect(await (await follow('root:wrong')).json()).toMatchObject({ status: 'error' });
});

test.each([
  ['ann', "alter user ann pass 'y'"],
  ['bob', 'drop user bob'],
])('%s sees only granted databases, until: %s', async (user, change) => {
  await sql(dnode, `create user ${user} pass 'x'`);
  await sql(dnode, `grant read on granted.* to ${user}`);
  const response = await follow(`${user}:x`);
  let text = '';
  for await (const chunk of response.body!) {
    if (text === '') await sql(dnode, change);
    text += Buffer.from(chunk).toString();
  }
  expect(text).toContain('"granted"');
  expect(text).toContain('"privilege":"readable"');
  expect(text).not.toContain('withheld');
});
