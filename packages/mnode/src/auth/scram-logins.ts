/** The mnode's two steps of a SCRAM login. Neither reveals whether a user exists. */
import { DEFAULT_PASSWORD, ROOT_USER } from '@tdnode/common';
import type { LoginClient, ScramChallenge, ScramProof, UserState } from '@tdnode/contracts';
import type { Logins } from './logins.ts';
import { ITERATIONS, SALT_BYTES, hmac, signatureFor, verifierOf } from './scram.ts';
import { userMetaOf } from './user-meta.ts';

/** What the steps read. */
export interface ScramContext {
  readonly users: ReadonlyMap<string, UserState>;
  readonly root: UserState;
  readonly logins: Logins;
}

/**
 * An unknown name gets a constant made-up salt, and needs clear text as often as the real users do.
 */
export async function challengeFor(context: ScramContext, name: string): Promise<ScramChallenge> {
  const { users, root } = context;
  const isDefault = await hasInitialPassword(context);
  const needsClearText = (user: UserState): boolean =>
    user.tokens !== undefined || (user.verifier === undefined && !(user === root && isDefault));
  const real = [...users.values()].filter(({ hash }) => hash.length > 0);
  const share = real.filter(needsClearText).length / real.length;
  const decoy = decoyOf(root, name);
  const user = users.get(name);
  return {
    salt: (user?.verifier ?? decoy).subarray(0, SALT_BYTES),
    iterations: ITERATIONS,
    needsClearText: user ? needsClearText(user) : decoy.readUInt32BE(SALT_BYTES) < share * 2 ** 32,
  };
}

/** Returns the server's signature if the proof is correct. Throws like `Logins.isCorrect`. */
export async function checkProof(
  context: ScramContext,
  proof: ScramProof,
  client: LoginClient,
): Promise<Uint8Array | undefined> {
  const { users, root, logins } = context;
  const user = users.get(proof.user);
  const verifier =
    user === root && (await hasInitialPassword(context))
      ? await verifierOf(DEFAULT_PASSWORD, decoyOf(root, ROOT_USER).subarray(0, SALT_BYTES))
      : user?.verifier;
  const signature = verifier && signatureFor(verifier, proof);
  const provedId = signature && userMetaOf(user!).passwordId;
  await logins.throttleProof(proof.user, provedId, root, client);
  return users.get(proof.user)?.hash === user?.hash ? signature : undefined;
}

/** Whether a client that answers this challenge logs in as root with the default password. */
export async function provesDefaultPassword(
  proof: ScramProof,
  { salt }: ScramChallenge,
): Promise<boolean> {
  if (proof.user !== ROOT_USER) return false;
  return signatureFor(await verifierOf(DEFAULT_PASSWORD, salt), proof) !== undefined;
}

/**
 * In a cluster that an old release has created, root has no verifier until its password is changed.
 * That of the public default password can be computed instead.
 */
async function hasInitialPassword({ root, logins }: ScramContext): Promise<boolean> {
  if (root.verifier !== undefined) return false;
  return logins.isCorrect({ ...root, passwordId: userMetaOf(root).passwordId }, DEFAULT_PASSWORD);
}

/** Bytes that are the same on every mnode, and that no client can predict. */
function decoyOf(root: UserState, name: string): Buffer {
  return hmac(root.hash, name);
}
