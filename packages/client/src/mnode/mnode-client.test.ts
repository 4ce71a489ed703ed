import { seededRandom } from '@tdnode/common';
import { catalogCalls, type CallClient } from '@tdnode/contracts';
import { ManualClock, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { MnodeClient } from './mnode-client.ts';

test('after its lease, which a late response does not extend, a user comes only with the missed changes', async () => {
  const clock = new ManualClock();
  const root = { name: 'root', privilege: 'super', passwordId: '1' };
  const polls: ((news: object) => void)[] = [];
  const call = async (_: string, asked: unknown): Promise<object> =>
    asked === catalogCalls.user ? root : new Promise((resolve) => void polls.push(resolve));
  const client = { call } as unknown as CallClient;
  const mnode = new MnodeClient({ client, clock, mnodes: () => ['h1'], random: seededRandom(1) });
  const events: string[] = [];
  onTestFinished(mnode.onChange(() => events.push('reset')));
  const news = { epoch: 'e', changes: [], isReset: true, leaseMs: 15_000 };

  clock.advance(14_000);
  polls[0]!({ ...news, sequence: 1 });
  await until(() => polls.length === 2);
  await mnode.user('root');
  expect(mnode.peekUser('root')).toEqual(root);

  clock.advance(1000);
  expect(mnode.peekUser('root')).toBeUndefined();
  const lookup = mnode.user('root').then(() => events.push('user'));
  await until(() => polls.length === 3);
  polls[2]!({ ...news, sequence: 2 });
  await lookup;
  expect(events).toEqual(['reset', 'reset', 'user']);
  expect(mnode.leaseMs).toBe(15_000);
});
