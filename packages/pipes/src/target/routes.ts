/** The routes on the REST port through which pipes of other clusters write. */
import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';
import { decode, encode, levelNotReached } from '@tdnode/codec';
import { ErrorCode, TaosError } from '@tdnode/common';
import { Level, failureOf, failureShape, type Call } from '@tdnode/contracts';
import type { WebRequest, WebResponse } from '@tdnode/http';
import { isTransient, type DataService } from '@tdnode/taosc';
import {
  CONTENT_TYPE,
  VERSION_1,
  VERSION_2,
  requestShape,
  targetCalls,
} from '../protocol/calls.ts';
import { serveAdmitted } from './admission.ts';
import { Copies } from './copies.ts';
import { targetService } from './target-service.ts';

/** The memory that a byte of a request takes when it is decoded: a value may have one byte. */
const DECODED_BYTES = 8;

const HEADERS = { 'content-type': CONTENT_TYPE, 'content-encoding': 'gzip' };

type CallName = keyof typeof targetCalls;

/** The response to a call that has failed, also in its authentication. */
export function pipeFailure(error: unknown): WebResponse | undefined {
  if (!(error instanceof TaosError)) return undefined;
  const body = gzipSync(encode(failureShape, failureOf(error)));
  return { status: statusOf(error), headers: HEADERS, body };
}

/** Serves the call that the path names. The database is the URL's `db`, so that rights are checked before the body is read. */
export async function servePipeCall(
  web: WebRequest,
  coordinator: DataService,
): Promise<WebResponse> {
  const { path, level } = web.path.startsWith(VERSION_2.path) ? VERSION_2 : VERSION_1;
  const name = web.path.slice(path.length) as CallName;
  if (!Object.hasOwn(targetCalls, name)) return { status: 404 };
  const { user, clientAddress, signal } = web;
  const db = web.query.get('db') ?? '';
  const account = coordinator.openAccount(user, signal);
  try {
    const tables = await coordinator.openTables(db, { user, clientAddress, account });
    // Digests reveal values, so writing is not enough.
    const reader = tables.reader();
    if (tables.featureLevel < Level.pipes) throw levelNotReached(Level.pipes);
    const body = await web.body();
    // As from release 0.3.0, so that the sender falls back to version 1.
    if (tables.featureLevel < level) return { status: 404 };
    account.claim().set(body.length * DECODED_BYTES);
    account.resume();
    const call = targetCalls[name] as Call<unknown, unknown>;
    const { sender, request } = decode(requestShape(call.request), body, level);
    const copies = new Copies(tables, reader, sender);
    const response = await serveAdmitted<unknown>({ web, name, db, sender }, tables, () =>
      targetService(copies, coordinator)[name](request as never),
    );
    return {
      status: 200,
      headers: HEADERS,
      body: await promisify(gzip)(encode(call.response, response, level)),
    };
  } finally {
    account.close();
  }
}

function statusOf(error: TaosError): number {
  if (error.code === ErrorCode.RPC_AUTH_FAILURE) return 401;
  if (error.code === ErrorCode.MND_NO_RIGHTS) return 403;
  return isTransient(error) ? 503 : 400;
}
