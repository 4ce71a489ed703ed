import { ErrorCode, TaosError, tokenText } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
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
  const logins = new Logins({ mnode, audit, featureLevel: () => Level.inflows } as never);
  const login = logins.authenticate(user, token, { address: 'h:1', takesInflowToken } as never);
  expect(
    await login.then(
      ({ name }) => name,
      ({ code }: TaosError) => code,
    ),
  ).toBe(isAccepted ? user : ErrorCode.RPC_AUTH_FAILURE);
  expect(refused).toEqual(isAccepted ? [] : [user]);
});
