/** Metrics by OpenTelemetry's protocol over HTTP, as protobuf and as JSON (docs/write/otlp.md). */
import { cutText, yieldToEventLoop } from '@tdnode/common';
import type { Refusal } from '@tdnode/coordinator';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { PbfWriter } from 'pbf';
import { readPoints } from '../add-point.ts';
import { parseJson } from '../body-text.ts';
import { databaseOf } from '../database-name.ts';
import { protocolErrorHandler } from '../failure.ts';
import { sendJson } from '../json-reply.ts';
import { METRICS_BODY_BYTES } from '../prometheus/snappy.ts';
import type { ProtocolServices } from '../services.ts';
import { decodeRequest } from './decode.ts';
import { parsedJsonBytes } from './json-memory.ts';
import { lengthOf } from './json-values.ts';
import { chunksOf, type Unstored } from './points.ts';

/** Exporters add `/v1/metrics` to the address that they are given. */
const PATH = '/otlp/';
const SUFFIX = /\/v1\/metrics$/u;
/** The default database. */
const DATABASE = 'otlp';
const PROTOBUF_TYPE = 'application/x-protobuf';
/** JSON up to this size is never refused memory. A longer text is charged for its objects. */
const FREE_JSON_BYTES = 8 * 1024 * 1024;

/** The data points that are refused so far. */
interface Rejected {
  count: number;
  lastPosition: number;
  first?: Refusal;
}

/** `ExportMetricsPartialSuccess`. With no rejected points, its message is a warning. */
interface PartialSuccess {
  readonly rejectedDataPoints: number;
  readonly errorMessage: string;
}

/** The plugin of OTLP. */
export function otlpRoute(services: ProtocolServices): FastifyPluginAsync {
  return async (app) => {
    app.setErrorHandler(protocolErrorHandler(sendStatus));
    for (const url of ['/v1/metrics', `${PATH}*`])
      app.post(url, { config: { auth: 'protocol' } }, async (request, reply) => {
        sendSuccess(reply, await write(request, services));
      });
  };
}

async function write(
  request: FastifyRequest,
  { data, noteUnstored }: ProtocolServices,
): Promise<PartialSuccess | undefined> {
  const { user } = request;
  const path = request.path.replace(SUFFIX, '');
  const db = databaseOf({ path, searchParams: request.searchParams }, PATH, DATABASE);
  const body = await request.payload.read(undefined, METRICS_BODY_BYTES);
  using account =
    isJson(request) && body.length > FREE_JSON_BYTES ? data.openAccount(user) : undefined;
  await account?.claim().wait(parsedJsonBytes(body));
  const message = isJson(request) ? parseJson(body) : decodeRequest(body);
  if (lengthOf(message, 'resourceMetrics') === 0) return undefined;
  const unstored: Unstored = { exemplars: 0 };
  const rejected: Rejected = { count: 0, lastPosition: 0 };
  for (const { points, positions } of chunksOf(message, body.length, unstored)) {
    const { refusals } = await data.writePoints(db, readPoints(points), { user });
    for (const { line, reason } of refusals) reject(rejected, positions[line - 1]!, reason);
    // If all points were refused, nothing waited for I/O, so yield to let other requests run.
    if (refusals.length === points.length) await yieldToEventLoop();
  }
  noteUnstored('OTLP exemplars', unstored.exemplars);
  return partialSuccessOf(rejected, unstored);
}

/**
 * Counts a refused data point. A histogram's data point becomes several points, but counts once.
 */
function reject(rejected: Rejected, position: number, reason: string): void {
  if (position !== rejected.lastPosition) rejected.count++;
  rejected.lastPosition = position;
  rejected.first ??= { line: position, reason };
}

function partialSuccessOf(
  { count: rejectedDataPoints, first }: Rejected,
  { exemplars }: Unstored,
): PartialSuccess | undefined {
  const messages = [
    ...(first === undefined
      ? []
      : [
          `${rejectedDataPoints} points are refused: point ${first.line}: ${cutText(first.reason)}`,
        ]),
    ...(exemplars === 0 ? [] : [`${exemplars} exemplars are not stored`]),
  ];
  return messages.length === 0
    ? undefined
    : { rejectedDataPoints, errorMessage: messages.join('; ') };
}

function isJson({ headers }: FastifyRequest): boolean {
  return headers['content-type']?.toLowerCase().startsWith('application/json') === true;
}

/** Exporters must not resend refused points, so those are reported as a partial success. */
function sendSuccess(reply: FastifyReply, partialSuccess: PartialSuccess | undefined): void {
  if (isJson(reply.request)) return sendJson(reply, JSON.stringify({ partialSuccess }));
  const writer = new PbfWriter();
  if (partialSuccess !== undefined) writer.writeMessage(1, writePartialSuccess, partialSuccess);
  reply.type(PROTOBUF_TYPE).send(writer.finish());
}

function writePartialSuccess(
  { rejectedDataPoints, errorMessage }: PartialSuccess,
  writer: PbfWriter,
): void {
  writer.writeVarintField(1, rejectedDataPoints);
  writer.writeStringField(2, errorMessage);
}

/** `google.rpc.Status` with a message. */
function sendStatus(reply: FastifyReply, message: string): void {
  if (isJson(reply.request)) return sendJson(reply, JSON.stringify({ message }));
  const writer = new PbfWriter();
  writer.writeStringField(2, message);
  reply.type(PROTOBUF_TYPE).send(writer.finish());
}
