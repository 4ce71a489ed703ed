import { systemClock } from '@tdnode/common';
import type { ScramProof, UserState } from '@tdnode/contracts';
import { VerifiedCredentials } from '@tdnode/rpc';
import { expect, test } from 'vitest';
import { Logins } from './logins.ts';
import { hashPassword, readHash, writeHash } from './password.ts';
import { challengeFor, checkProof } from './scram-logins.ts';
import { signatureFor, verifierOf } from './scram.ts';

// The example of RFC 7677, section 3, whose password is "pencil".
const SALT = 'W22ZaJ0SNY7soEsUEjb6gQ==';
const NONCE = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';
const SIGNATURE = Buffer.from('6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=', 'base64');
const PROOF: ScramProof = {
  user: 'user',
  authMessage: `n=user,r=${NONCE.slice(0, 20)},r=${NONCE},s=${SALT},i=4096,c=biws,r=${NONCE}`,
  proof: Buffer.from('dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=', 'base64'),
};
const salt = Buffer.from(SALT, 'base64');
const client = { address: '127.0.0.1:1', isGone: () => false };

/** Root and `user` have the example's verifier, and the older users none. */
async function harness(older: readonly string[] = []) {
  const old: UserState = { name: '', privilege: 'writable', salt, hash: salt, created: 0 };
  const root = { ...old, name: 'root', verifier: await verifierOf('pencil', salt) };
  const all = [root, { ...root, name: 'user' }, ...older.map((name) => ({ ...old, name }))];
  const hashes: string[] = [];
  const logins = new Logins(systemClock, new VerifiedCredentials(), async (password) => {
    hashes.push(password);
    return false;
  });
  return { root, logins, hashes, users: new Map(all.map((user) => [user.name, user])) };
}

test.each([
  ['pencil', SIGNATURE],
  ['pen\u00adcil', SIGNATURE],
  ['\uff50enc\u2170l', SIGNATURE],
  ['pen\u200bcil', undefined],
  ['Pencil', undefined],
])("the RFC's proof against the password %j", async (password, signature) => {
  expect(signatureFor(await verifierOf(password, salt), PROOF)).toEqual(signature);
});

test('every wrong proof costs a hash, for any user, and a correct one only once', async () => {
  const context = await harness(['old']);
  for (let i = 0; i < 3; i++) expect(await checkProof(context, PROOF, client)).toEqual(SIGNATURE);
  expect(context.hashes).toHaveLength(1);
  for (const change of [{ authMessage: '' }, { user: 'old' }, { user: 'nobody' }])
    expect(await checkProof(context, { ...PROOF, ...change }, client)).toBeUndefined();
  expect(context.hashes).toHaveLength(4);
});

test.each([
  [[], 0],
  [['a', 'b'], 0.5],
])('unknown names look like the real users, of whom %j are older', async (older, share) => {
  const context = await harness(older);
  const ask = () =>
    Promise.all(Array.from({ length: 1000 }, (_, i) => challengeFor(context, `n${i}`)));
  const challenges = await ask();
  expect(await ask()).toEqual(challenges);
  expect(new Set(challenges.map((one) => one.salt.join())).size).toBe(1000);
  expect(challenges[0]!.salt).toHaveLength(salt.length);
  expect(challenges.filter((one) => one.needsClearText).length / 1000).toBeCloseTo(share, 1);
});

test('the text of a hash carries the verifier, which release 0.2.0 skips', async () => {
  const hash = await hashPassword('\uff50encil');
  const text = writeHash(hash);
  expect(readHash(text)).toEqual({
    salt: new Uint8Array(hash.salt),
    hash: new Uint8Array(hash.hash),
    verifier: hash.verifier,
  });
  const [, , , last, ...more] = text.split('$');
  expect([Buffer.from(last!, 'base64'), more]).toEqual([hash.hash, []]);
});
