/** What tests of pipes share, whether their servers are processes or run in this one. */
import { PortOffset } from '@tdnode/launch';
import { objectsOf, sql, until, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';

/** Where a cable to a pipe's target leads. */
export const restPortOf = ({ port }: ServerClient): number => port + PortOffset.rest;

/** The settings for several lines of `pipeTarget`. */
export const targets = (...lines: string[]) => ({ pipeTarget: lines.join('\npipeTarget ') });

/** Creates a user who may read and write all databases, and returns a token of it. */
export async function pipeToken(server: ServerClient, user = 'plant'): Promise<string> {
  await sql(server, `create user ${user} pass 'Secret-12345'`);
  const [[token]] = await sql(server, `create token ${user} from user ${user}`);
  return String(token);
}

/** Waits until `show pipes` has these values for a pipe, and returns its row. */
export async function untilPipe(server: ServerClient, name: string, values = {}) {
  let row;
  await until(async () => {
    row = (await objectsOf(server, 'show pipes')).find((one) => one.name === name);
    expect(row).toMatchObject(values);
  });
  return row;
}

/** The lines of a result in sorted order, with every digit of its numbers. */
export async function linesOf(server: ServerClient, text: string): Promise<string[]> {
  const headers = { authorization: `Basic ${btoa('root:taosdata')}`, accept: 'text/csv' };
  const response = await fetch(`${server.rest}/rest/sql?dialect=3`, {
    method: 'POST',
    headers,
    body: text,
  });
  const body = await response.text();
  expect(response.headers.get('content-type'), `${text}: ${body.slice(0, 200)}`).toMatch(
    'text/csv',
  );
  return body.split('\r\n').slice(1, -1).sort();
}

/** Runs statements in a database. */
export async function run(
  server: ServerClient,
  db: string,
  ...statements: string[]
): Promise<void> {
  for (const text of statements)
    expect(
      await server.sql(text, `/rest/sql/${db}?dialect=3`),
      text.slice(0, 200),
    ).not.toHaveProperty('desc');
}

/** Waits until a query has these rows. */
export const has = (server: ServerClient, text: string, expected: unknown) =>
  until(async () => expect(await server.sql(text)).toMatchObject({ data: expected }));

/** Waits until a pipe reports an error. */
export const fails = (server: ServerClient, pipe: string, error: string, status = 'failing') =>
  untilPipe(server, pipe, { status, last_error: expect.stringContaining(error) });
