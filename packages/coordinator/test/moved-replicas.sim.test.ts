/** Statements that work on every replica, while a vnode moves to another dnode. */
import type { VnodeService } from '@tdnode/contracts';
import { rowsOf, startCluster } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Coordinator } from '../src/coordinator.ts';

const CONTEXT = { user: 'root', password: '', pathDb: 'd', signal: undefined, clientAddress: '' };

/** Runs a statement. Its vgroup moves between the lookup of its replicas and the work on them. */
async function runDuringMove(text: string) {
  const settings = { balance: 0, numOfMnodes: 1 };
  const { first, dnodes } = await startCluster({ dnodes: 2, settings });
  await sql(first, 'create database d');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await sql(first, 'insert into d.t values (now, 1)');
  const options = first.core.coordinatorOptions;
  const [{ vgId, replicas }] = (await options.mnode.database('d')).vgroups;
  const [from] = replicas;
  const to = from === 1 ? 2 : 1;
  const move = async (): Promise<void> => {
    await sql(first, `alter dnode ${from} balance "vnode:${vgId}-dnode:${to}"`);
    await until(() => dnodes[from - 1].log.text.includes(`vgId:${vgId} is removed here`));
  };
  let moving: Promise<void> | undefined;
  const write: VnodeService['write'] = async (...request) => {
    await (moving ??= move());
    return options.vnodes.write(...request);
  };
  const coordinator = new Coordinator({ ...options, vnodes: { ...options.vnodes, write } });
  const statement = Buffer.from(text.replace('$', String(vgId)));
  return { result: await coordinator.execute(statement, CONTEXT), vgId, to };
}

test.each(['flush database d', 'compact database d', 'compact vnodes in ($)'])(
  '%s follows the vnode',
  async (text) => {
    expect((await runDuringMove(text)).result).toMatchObject({ kind: 'affected' });
  },
);

test('check database reports the new replica', async () => {
  const { result, vgId, to } = await runDuringMove('check database d');
  const rows: unknown[][] = [];
  for await (const batch of result.batches) rows.push(...rowsOf(batch));
  expect(rows.map((row) => row.slice(0, 3))).toEqual([[vgId, to, 'ok']]);
});
