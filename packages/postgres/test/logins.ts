/** Logins on `postgresPort`, with node-postgres and raw sockets. */
import { connect } from 'node:net';
import type { ServerClient } from '@tdnode/testkit';
import { Client, type ClientConfig } from 'pg';
import { onTestFinished } from 'vitest';

export const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex');

/** `ended` resolves with the error with which the server ends the session. */
export async function logIn(
  server: ServerClient,
  user: string,
  password: string,
  more: ClientConfig = {},
) {
  const client = new Client({
    host: '127.0.0.1',
    port: server.postgresPort,
    user,
    password,
    ...more,
  });
  let method = 'clear text';
  client.connection.on('authenticationSASLFinal', () => (method = 'SCRAM'));
  const key = { processID: 0, secretKey: 0 };
  client.connection.on('backendKeyData', (message) => Object.assign(key, message));
  const ended = new Promise((resolve) => client.on('error', resolve));
  await client.connect();
  onTestFinished(() => client.end());
  return { client, method, key, ended };
}

/** The method of a login, or the SQLSTATE of its refusal. */
export function outcome(...login: Parameters<typeof logIn>): Promise<string> {
  return logIn(...login).then(
    ({ method }) => method,
    ({ code }: { code: string }) => code,
  );
}

/** Sends bytes, and returns all that arrives until the server closes the connection. */
export async function responseTo(server: ServerClient, bytes: Buffer): Promise<string> {
  const socket = connect(server.postgresPort, '127.0.0.1');
  socket.write(bytes);
  return (await socket.toArray()).join('');
}
