import { once } from 'node:events';
import { SqlClient } from '@tdnode/client';
import { endPoint, sql, type ServerClient } from '@tdnode/testkit';
import { Client } from 'pg';
import { expect } from 'vitest';
import { WebSocket } from 'ws';

const AUTH_FAILURE = { code: 3 };

/** Creates the database `d` and the user `north`, and returns a token for that plant's inflow. */
export async function inflowToken(centre: ServerClient): Promise<string> {
  await sql(centre, 'create database d');
  await sql(centre, "create user north pass 'Secret-12345'");
  return String(
    await sql(centre, "create token north from user north for inflow into d tag plant 'north'"),
  );
}

/** Expects that only a pipe can use a token of the user `north`. The server must have `WITH_POSTGRES`. */
export async function expectNoLogin(centre: ServerClient, token: string): Promise<void> {
  const post = (path: string) =>
    fetch(centre.rest + path, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: 'show databases',
    });
  // Concurrent requests reach all HTTP threads. Each has first accepted the token for a pipe.
  for (const response of await Promise.all(Array.from({ length: 6 }, () => post('/pipe/2/none'))))
    expect(response.status).toBe(404);
  const rest = [
    '/rest/sql',
    '/rest/subscribe',
    '/telegraf/d',
    '/mqtt/preview',
    `/rest/login/north/${token}`,
  ];
  for (const response of await Promise.all(rest.map(post)))
    expect(await response.json(), response.url).toMatchObject(AUTH_FAILURE);
  const others = ['/write', '/query', '/api/v1/read', '/api/v1/write', '/v1/metrics'];
  for (const response of await Promise.all(others.map((path) => post(`${path}?db=d`))))
    expect(response.status, response.url).toBe(401);
  const events = await fetch(`${centre.rest}/events`, {
    headers: { authorization: `Bearer ${token}` },
  });
  expect(events.headers.get('x-taos-detail')).toContain('can only feed an inflow');

  const login = { user: 'north', password: token };
  const socket = new WebSocket(`${centre.rest.replace('http', 'ws')}/ws`);
  await once(socket, 'open');
  socket.send(JSON.stringify({ action: 'conn', args: { req_id: 1, ...login } }));
  const [response] = await once(socket, 'message');
  expect(JSON.parse(String(response))).toMatchObject({ req_id: 1, ...AUTH_FAILURE });
  socket.close();
  const shell = new SqlClient({ endPoint: endPoint(centre), ...login });
  await expect(shell.execute('show databases')).rejects.toMatchObject(AUTH_FAILURE);
  await shell.close();
  const postgres = new Client({ host: '127.0.0.1', port: centre.postgresPort, ...login });
  await expect(postgres.connect()).rejects.toMatchObject({ code: '28P01' });
}
