/**
 * InfluxDB 1's `/query`, as used by its clients, Telegraf and Grafana's InfluxDB data source
 * (docs/write/influx.md).
 */
import { Readable, finished } from 'node:stream';
import { yieldToEventLoop, reportIfBug } from '@tdnode/common';
import {
  isSyntaxError,
  parseInfluxQl,
  resultsJson,
  runStatement,
  type Epoch,
  type InfluxStatement,
} from '@tdnode/influxql';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { BadRequestError } from '../failure.ts';
import { sendJson } from '../json-reply.ts';
import type { ProtocolServices } from '../services.ts';
import { sendInfluxError } from './responses.ts';

/** The spellings of `epoch`. */
const epochs: Readonly<Record<string, Epoch>> = {
  ns: 'ns',
  n: 'ns',
  u: 'u',
  µ: 'u',
  us: 'u',
  ms: 'ms',
  s: 's',
  m: 'm',
  h: 'h',
};

/** A response of more characters than this is streamed, in pieces of this size. */
const PIECE_LENGTH = 256 * 1024;

/** The plugin of InfluxQL. */
export async function queryRoutes(app: FastifyInstance, services: ProtocolServices): Promise<void> {
  for (const url of ['/query', '/influxdb/v1/query'])
    app.route({
      method: ['GET', 'POST'],
      url,
      config: { auth: 'protocol' },
      handler: (request, reply) => query(request, reply, services),
    });
}

/**
 * Any page can trigger a GET through an image, and browsers attach cached passwords, so a GET must
 * not delete anything.
 */
function isDestructive({ kind }: InfluxStatement): boolean {
  return kind === 'delete' || kind.startsWith('drop');
}

async function query(
  request: FastifyRequest,
  reply: FastifyReply,
  { data, clock }: ProtocolServices,
): Promise<void> {
  const { searchParams } = request;
  const form = new URLSearchParams(
    request.method === 'POST' ? (await request.payload.read()).toString() : '',
  );
  const parameter = (name: string): string | undefined =>
    form.get(name) ?? searchParams.get(name) ?? undefined;
  const text = parameter('q');
  if (text === undefined) throw new BadRequestError('missing required parameter "q"');
  const statements = parse(text, parameter('params'));
  if (request.method === 'GET' && statements.some(isDestructive))
    return sendInfluxError(
      reply.code(405).header('Allow', 'POST'),
      'drop and delete statements require POST',
    );
  const unit = parameter('epoch') ?? '';
  const account = data.openAccount(request.user);
  const memory = data.resultMemory(account);
  const session = {
    data,
    context: reply.sqlContext({ dialect: 2 }),
    memory,
    nowMs: clock.now(),
    db: parameter('db'),
    policy: parameter('rp') || undefined,
    epoch: Object.hasOwn(epochs, unit) ? epochs[unit] : undefined,
  };
  const results = statements.map((statement) => runStatement(statement, session));
  const style =
    parameter('chunked') === 'true'
      ? 'chunked'
      : parameter('pretty') === 'true'
        ? 'pretty'
        : 'plain';
  const parts = resultsJson(results, style);
  // Ends the running query, also if the client disconnects before the response is complete.
  finished(reply.raw, () => void parts.return(undefined).finally(() => account.close()));
  const first = await nextPiece(parts);
  if (first.length < PIECE_LENGTH) return sendJson(reply, first);
  const body = Readable.from(piecesOf(first, parts), { objectMode: false }).on(
    'error',
    reportIfBug,
  );
  return reply.type('application/json').send(body);
}

async function nextPiece(parts: AsyncIterator<string>): Promise<string> {
  let piece = '';
  while (piece.length < PIECE_LENGTH) {
    const part = await parts.next();
    if (part.done === true) break;
    piece += part.value;
  }
  return piece;
}

async function* piecesOf(first: string, parts: AsyncIterator<string>): AsyncGenerator<string> {
  for (let piece = first; piece !== ''; piece = await nextPiece(parts)) {
    yield piece;
    await yieldToEventLoop();
  }
}

function parse(text: string, parameters: string | undefined): readonly InfluxStatement[] {
  try {
    return parseInfluxQl(text, parameters);
  } catch (error) {
    throw isSyntaxError(error) ? new BadRequestError(error.message) : error;
  }
}
