import { ErrorCode, TaosError, tokenOwner, userOfLogin } from '@tdnode/common';
import type { ScramChallenge } from '@tdnode/contracts';
import { DefaultPasswordError, isDefaultLogin, isLocalPeer, loginOf } from '@tdnode/rpc';
import type { DataService } from '@tdnode/coordinator';
import { provesDefaultPassword } from '@tdnode/mnode';
import { PostgresError, SqlState } from '../wire/errors.ts';
import type { LoginChannel } from './login-channel.ts';
import { askForProof, sendSignature } from './scram.ts';

/** An accepted login. */
export interface Login {
  /** The user's name, or the login of the user's limited token. */
  readonly user: string;
  /** The password or token. Empty after SCRAM, which only a password can pass. */
  readonly password: string;
  /**
   * Returns undefined if the login is known to be still valid. Otherwise checks it again, and
   * rejects with RPC_AUTH_FAILURE if the password has changed, or the user or token is gone.
   */
  readonly recheck: () => Promise<void> | undefined;
}

/** Every refusal on an exposed connection has it, so it tells nothing about the user. */
const ADVICE =
  '; a token, or a password set before release 0.3, needs TLS or the local host: connect with sslmode=verify-full, or set the password again with alter user';

/**
 * Checks the client's credentials; throws TaosError. The server must choose the method before it
 * sees them. It chooses SCRAM, unless the user has credentials that need clear text and the network
 * cannot read the connection.
 */
export async function authenticate(
  channel: LoginChannel,
  user: string,
  service: DataService,
): Promise<Login> {
  const isPrivate = channel.isEncrypted || isLocalPeer(channel.socket);
  try {
    const challenge = await service.scramChallenge(user, loginOf(channel));
    if (isPrivate && challenge.needsClearText) return await withClearText(channel, user, service);
    return await withScram(channel, user, service, challenge);
  } catch (error) {
    if (error instanceof DefaultPasswordError)
      throw new PostgresError(SqlState.invalidAuthorizationSpecification, error.message);
    if (!(error instanceof TaosError && error.code === ErrorCode.RPC_AUTH_FAILURE)) throw error;
    const message = `password authentication failed for user "${user}"${isPrivate ? '' : ADVICE}`;
    throw new PostgresError(SqlState.invalidPassword, message, { cause: error });
  }
}

async function withClearText(
  channel: LoginChannel,
  named: string,
  service: DataService,
): Promise<Login> {
  const client = loginOf(channel);
  const body = await channel.ask('password');
  const password = body.string();
  body.end();
  const owner = tokenOwner(password);
  const user = owner !== undefined && userOfLogin(owner) === named ? owner : named;
  const check = async (): Promise<void> => {
    await service.authenticate(user, password, client);
  };
  await check();
  if (isDefaultLogin(user, password)) await service.admitDefaultPassword(channel);
  const recheck: Login['recheck'] = () => (service.isKnown?.(user, password) ? undefined : check());
  return { user, password, recheck };
}

async function withScram(
  channel: LoginChannel,
  user: string,
  service: DataService,
  challenge: ScramChallenge,
): Promise<Login> {
  const client = loginOf(channel);
  const proof = await askForProof(channel, user, challenge);
  let accepted = await service.authenticateScram(proof, client);
  if (await provesDefaultPassword(proof, challenge)) await service.admitDefaultPassword(channel);
  sendSignature(channel, accepted.signature);
  const check = async (): Promise<void> => {
    accepted = await service.authenticateScram(proof, client);
  };
  const recheck: Login['recheck'] = () => (service.isCurrent(accepted.user) ? undefined : check());
  return { user, password: '', recheck };
}
