import { ErrorCode, TaosError, tokenText } from '@tdnode/common';
import { expect, test } from 'vitest';
import { Logins } from './logins.ts';

const LIMITED = tokenText('plant', new Uint8Array(24));
const REVOKED = tokenText('plant', new Uint8Array(24).fill(1));

test.each([
  ['its user on the route of pipes', 'plant', LIMITED, true, true],
  ['its user on another route', 'plant', LIMITED, false, false],
  ['another user', 'root', LIMITED, true, false],
  ['its user after a revoke', 'plant', REVOKED, true, false],
])('a token for an inflow, given by %s', async (_, user, token, takesInflowToken, isAccepted) => {
  const refused: string[] = [];
  const mnode = {
    authenticate: () => Promise.reject(new TaosError(ErrorCode.RPC_AUTH_FAILURE)),
    user: async (name: string) => ({ name }),
    feed: { isInflowToken: async (request: { token: string }) => request.token === LIMITED },
  };
  const audit = { recordRefusedLogin: (name: string) => refused.push(name) };
  const logins = new Logins({ mnode, audit } as never);
  const login = logins.authenticate(user, token, { address: 'h:1', takesInflowToken } as never);
  expect(
    await login.then(
      ({ name }) => name,
      ({ code }: TaosError) => code,
    ),
  ).toBe(isAccepted ? user : ErrorCode.RPC_AUTH_FAILURE);
  expect(refused).toEqual(isAccepted ? [] : [user]);
});

/** The mnode answers both steps of SCRAM with `answer`. */
function openScram(answer: () => Promise<unknown>) {
  const refused: string[] = [];
  const mnode = { scramChallenge: answer, authenticateScram: answer };
  const audit = { recordRefusedLogin: (...line: string[]) => refused.push(line.join(' ')) };
  return { logins: new Logins({ mnode, audit } as never), refused };
}

const CLIENT = { address: 'h:1' } as never;

test.each([
  [ErrorCode.RPC_AUTH_FAILURE, ['u h:1']],
  [ErrorCode.RPC_NETWORK_UNAVAIL, []],
])('a proof that fails with code %i is refused, and audited as %j', async (code, lines) => {
  const { logins, refused } = openScram(() => Promise.reject(new TaosError(code)));
  const login = logins.authenticateScram({ user: 'u' } as never, CLIENT);
  await expect(login).rejects.toMatchObject({ code });
  expect(refused).toEqual(lines);
});

test('an overlong name reaches the mnode in neither step of SCRAM', async () => {
  const { logins } = openScram(async () => 'accepted');
  const user = 'u'.repeat(100_000);
  const refusal = { code: ErrorCode.RPC_AUTH_FAILURE };
  await expect(logins.scramChallenge(user, CLIENT)).rejects.toMatchObject(refusal);
  await expect(logins.authenticateScram({ user } as never, CLIENT)).rejects.toMatchObject(refusal);
});
