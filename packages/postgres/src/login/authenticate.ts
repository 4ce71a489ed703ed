import { isLocalPeer, loginOf } from '@tdnode/rpc';
import type { DataService } from '@tdnode/taosc';
import { PostgresError, SqlState } from '../wire/errors.ts';
import type { LoginChannel } from './login-channel.ts';

/** An accepted login. */
export interface Login {
  readonly password: string;
  /** Rejects with RPC_AUTH_FAILURE once the login is no longer valid. */
  readonly recheck: () => Promise<unknown>;
}

/** Asks for the user's password and checks it. Throws TaosError. */
export async function authenticate(
  channel: LoginChannel,
  user: string,
  service: DataService,
): Promise<Login> {
  if (!channel.isEncrypted && !isLocalPeer(channel.socket))
    throw new PostgresError(SqlState.invalidAuthorizationSpecification, 'a password needs TLS');
  const client = loginOf(channel);
  const password = (await channel.ask('password')).string();
  const recheck = (): Promise<unknown> => service.authenticate(user, password, client);
  await recheck();
  return { password, recheck };
}
