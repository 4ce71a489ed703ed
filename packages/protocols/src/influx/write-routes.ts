/**
 * `/write` of InfluxDB 1, also as `/influxdb/v1/write`, and `/api/v2/write` of InfluxDB 2: line
 * protocol into the database that is named (docs/write/influx.md).
 */
import { BoundedCache, cutText } from '@tdnode/common';
import type { PointsWritten } from '@tdnode/coordinator';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { utf8Body } from '../body-text.ts';
import { BadRequestError } from '../failure.ts';
import { keyRewriteOf, type KeyRewrite } from '../line-protocol/key-rewrite.ts';
import { LineParser } from '../line-protocol/line-parser.ts';
import { timeUnitOf, type TimeUnit } from '../line-protocol/time-unit.ts';
import type { ProtocolServices } from '../services.ts';
import { sendInfluxError } from './responses.ts';

/** Maximum refused lines listed in a response. */
const MAX_NAMED = 20;
/**
 * The database for QuestDB's client, which is recognized by naming no database and sending the
 * precision `n`.
 */
const QUESTDB = 'qdb';

const MAX_CACHED_URLS = 64;

/** What a write's URL asks for. */
interface WriteParameters {
  readonly db: string;
  readonly unit: TimeUnit;
  readonly rewrite: KeyRewrite | undefined;
  readonly hasTtl: boolean;
}

/** A client sends the same URL with every write. */
const parametersByUrl = new BoundedCache<string, WriteParameters>(MAX_CACHED_URLS);

/** The plugin of line protocol. */
export async function writeRoutes(app: FastifyInstance, services: ProtocolServices): Promise<void> {
  const parser = new LineParser();
  for (const url of ['/write', '/influxdb/v1/write', '/api/v2/write'])
    app.post(url, { config: { auth: 'protocol' } }, (request, reply) =>
      write(request, reply, parser, services),
    );
}

async function write(
  request: FastifyRequest,
  reply: FastifyReply,
  parser: LineParser,
  { data, clock, noteUnstored }: ProtocolServices,
): Promise<void> {
  const { user } = request;
  const { db, unit, rewrite, hasTtl } = parametersOf(request);
  if (hasTtl) noteUnstored('ttl settings of child tables', 1);
  const body = await utf8Body(request);
  const nowMs = clock.now();
  const written = await data.writePoints(
    db,
    (batch) => parser.parse(body, unit, nowMs, batch, rewrite),
    { user },
  );
  if (written.refusals.length === 0) reply.code(204).send();
  else sendPartialWrite(reply, written);
}

function parametersOf(request: FastifyRequest): WriteParameters {
  const known = parametersByUrl.get(request.url);
  if (known !== undefined) return known;
  const query = request.searchParams;
  // InfluxDB 1.8 calls a database and its retention policy a bucket: `telegraf/autogen`.
  const bucket = query.get('bucket')?.split('/', 2);
  const db = query.get('db') ?? bucket?.[0] ?? questDatabase(query);
  if (db === undefined || db === '') throw new BadRequestError('database is required');
  const parameters = {
    db,
    unit: timeUnitOf(query.get('precision') ?? ''),
    rewrite: keyRewriteOf(query.get('rp') ?? bucket?.[1] ?? '', query.get('table_name_key') ?? ''),
    hasTtl: Number(query.get('ttl')) > 0,
  };
  parametersByUrl.set(request.url, parameters);
  return parameters;
}

function questDatabase(query: URLSearchParams): string | undefined {
  return query.get('precision') === 'n' ? QUESTDB : undefined;
}

/**
 * Reports a partial write. As in InfluxDB, the status is 400 although the other lines are stored.
 */
function sendPartialWrite(reply: FastifyReply, { refusals }: PointsWritten): void {
  const refused = refusals
    .slice(0, MAX_NAMED)
    .map(({ line, reason }) => ({ line, reason: cutText(reason) }));
  const reasons = refused.map(({ reason }) => reason);
  if (refusals.length > MAX_NAMED) reasons.push(`and ${refusals.length - MAX_NAMED} more`);
  const isMalformed = refusals.every(({ reason }) => reason.startsWith('unable to parse'));
  const error = `partial write: ${reasons.join('\n')} dropped=${isMalformed ? 0 : refusals.length}`;
  sendInfluxError(reply.code(400), error, refused);
}
