/** Which logins may read the status while the mnode leader cannot check them. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { CatalogChange, UserMeta } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { StatusLogins } from './status-logins.ts';

const meta: UserMeta = { name: 'u', privilege: 'readable', passwordId: 'p' };
const noLeader = new TaosError(ErrorCode.MND_NOT_READY);
const clock = new ManualClock();
let leader: () => Promise<UserMeta>;
let notify: (change: CatalogChange) => void;
let logins: StatusLogins;

function check(
  password: string,
  response: typeof leader = () => Promise.reject(noLeader),
): Promise<void> {
  leader = response;
  return logins.check({ user: 'u', password }, { address: '', isGone: () => false });
}

beforeEach(async () => {
  const onChange = (listener: typeof notify): (() => void) => {
    notify = listener;
    return () => {};
  };
  const service = { authenticate: () => leader() };
  logins = new StatusLogins({ service, mnode: { user: () => leader(), onChange }, clock });
  await check('right', async () => meta);
});

test('only a known login passes while the leader is missing or silent', async () => {
  await check('right');
  await check('right', () => new Promise(() => {}));
  expect(await logins.user('u')).toBe(meta);
  await expect(check('wrong')).rejects.toBe(noLeader);
});

const refused = new TaosError(ErrorCode.RPC_AUTH_FAILURE);

test.for<readonly [string, () => unknown]>([
  ['a change of the user', () => notify({ db: '', table: undefined, user: 'u' })],
  ['a new password', () => check('new', async () => ({ ...meta, passwordId: 'q' }))],
  ['a refusal', () => expect(check('right', () => Promise.reject(refused))).rejects.toBe(refused)],
  ['12 hours', () => clock.advance(12 * 3_600_000)],
])('a login is forgotten after %s', async ([, event]) => {
  await event();
  await expect(check('right')).rejects.toBe(noLeader);
});
