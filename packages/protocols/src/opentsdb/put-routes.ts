/** OpenTSDB's points over HTTP, as JSON or as lines, and collectd's write_http (docs/write/opentsdb.md). */
import { cutText } from '@tdnode/common';
import type { PointsWritten, Refusal } from '@tdnode/coordinator';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { readPoints, type Point } from '../add-point.ts';
import { parseJson, utf8Body } from '../body-text.ts';
import { pointOfValueList } from '../collectd/values.ts';
import { databaseOf } from '../database-name.ts';
import { protocolErrorHandler, sendLine } from '../failure.ts';
import { sendJson } from '../json-reply.ts';
import type { ProtocolServices } from '../services.ts';
import { pointOfJson, pointsOfLines, readMetrics } from './put.ts';

const JSON_PATH = '/opentsdb/v1/put/json/';
const LINES_PATH = '/opentsdb/v1/put/telnet/';

type Parse = (body: Buffer) => readonly (Point | string | undefined)[];

/** The plugin of both protocols. */
export function putRoutes({ data }: ProtocolServices): FastifyPluginAsync {
  const write = async (
    request: FastifyRequest,
    prefix: string,
    parse: Parse,
    read = readMetrics,
  ): Promise<PointsWritten> => {
    const db = databaseOf(request, prefix);
    const points = parse(await utf8Body(request));
    if (points.length === 0) return { rows: 0, refusals: [] };
    return data.writePoints(db, read(points), { user: request.user });
  };
  return async (app) => {
    const options = { config: { auth: 'protocol' } } as const;
    app.setErrorHandler(protocolErrorHandler(sendLine));
    for (const url of ['/api/put', `${JSON_PATH}*`])
      app.post(url, options, async (request, reply) => {
        sendOutcome(reply, await write(request, JSON_PATH, eachOf(pointOfJson)));
      });
    app.post(`${LINES_PATH}*`, options, async (request, reply) => {
      sendOutcome(reply, await write(request, LINES_PATH, pointsOfLines));
    });
    app.post('/collectd/v1/write', options, async (request, reply) => {
      const { refusals } = await write(request, JSON_PATH, eachOf(pointOfValueList), readPoints);
      if (refusals.length === 0) reply.send();
      else sendRefusals(reply, refusals);
    });
  };
}

/** Parses one JSON object or an array of them. */
function eachOf(read: (value: unknown) => Point | string): Parse {
  return (body) => [parseJson(body)].flat().map((value) => read(value));
}

/** 204, or what `?summary` and `?details` ask for. */
function sendOutcome(reply: FastifyReply, { rows, refusals }: PointsWritten): void {
  const { searchParams } = reply.request;
  const hasDetails = searchParams.has('details');
  if (!hasDetails && !searchParams.has('summary')) {
    if (refusals.length === 0) reply.code(204).send();
    else sendRefusals(reply, refusals);
    return;
  }
  const errors = hasDetails
    ? { errors: refusals.map(({ line, reason }) => ({ error: cutText(reason), position: line })) }
    : {};
  const body = JSON.stringify({ success: rows, failed: refusals.length, ...errors });
  sendJson(reply.code(refusals.length === 0 ? 200 : 400), body);
}

function sendRefusals(reply: FastifyReply, refusals: readonly Refusal[]): void {
  const { line, reason } = refusals[0]!;
  const details = `${refusals.length} points are refused, first the one at position ${line}; the others are stored`;
  const error = { code: 400, message: cutText(reason), details };
  sendJson(reply.code(400), JSON.stringify({ error }));
}
