/** Remote write 1.0 and 2.0, from Prometheus, vmagent, Grafana Alloy and others (docs/write/prometheus.md). */
import { TaosError } from '@tdnode/common';
import type { PointBatch } from '@tdnode/coordinator';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { databaseOf } from '../database-name.ts';
import { BadRequestError, protocolErrorHandler, sendLine } from '../failure.ts';
import type { ProtocolServices } from '../services.ts';
import type { Unstored } from './samples.ts';
import { METRICS_BODY_BYTES, SNAPPY } from './snappy.ts';
import { readWriteRequest2 } from './write-request-2.ts';
import { readWriteRequest } from './write-request.ts';

/** The default database. */
export const DATABASE = 'prometheus';
/** The path before the name of the database. */
const PATH = '/prometheus/v1/remote_write/';

/** The messages of both versions, as `Content-Type` names them. */
const VERSION_1 = 'prometheus.WriteRequest';
const VERSION_2 = 'io.prometheus.write.v2.Request';

/** The plugin of remote write. */
export function remoteWriteRoute(services: ProtocolServices): FastifyPluginAsync {
  return async (app) => {
    app.setErrorHandler(protocolErrorHandler(sendFailure));
    for (const url of [`${PATH}*`, '/api/v1/write'])
      app.post(url, { config: { auth: 'protocol' } }, (request, reply) =>
        write(request, reply, services),
      );
  };
}

/** vmagent repeats a request for ever after a 413, and drops it only after a 400. */
function sendFailure(reply: FastifyReply, message: string): void {
  sendLine(reply.statusCode === 413 ? reply.code(400) : reply, message);
}

async function write(
  request: FastifyRequest,
  reply: FastifyReply,
  { data, noteUnstored }: ProtocolServices,
): Promise<void> {
  const db = databaseOf(request, PATH, DATABASE);
  const { 'content-type': type = '', 'content-encoding': encoding = 'snappy' } = request.headers;
  const message = /;\s*proto="?([^\s";]*)/iu.exec(type)?.[1] ?? VERSION_1;
  if (message !== VERSION_1 && message !== VERSION_2)
    return sendLine(
      reply.code(415),
      `the message ${message} is not supported, only ${VERSION_1} and ${VERSION_2}`,
    );
  if (!/^(snappy|identity|(x-)?gzip)$/iu.test(encoding))
    return sendLine(reply.code(415), `Content-Encoding ${encoding} is not supported, only snappy`);
  const body = await request.payload.read(SNAPPY, METRICS_BODY_BYTES);
  // A part may be read several times, and only its last reading counts.
  const exemplarsByPart = new Map<number, number>();
  const read = (batch: PointBatch): void => {
    exemplarsByPart.set(batch.part.start.offset, readRequest(message, body, batch).exemplars);
  };
  const { rows, refusals } = await data.writePoints(db, read, { user: request.user });
  let exemplars = 0;
  for (const count of exemplarsByPart.values()) exemplars += count;
  noteUnstored('Prometheus exemplars', exemplars);
  reply.headers({
    'X-Prometheus-Remote-Write-Samples-Written': String(rows),
    'X-Prometheus-Remote-Write-Histograms-Written': '0',
    'X-Prometheus-Remote-Write-Exemplars-Written': '0',
  });
  const [first] = refusals;
  if (first !== undefined)
    return sendLine(
      reply.code(400),
      `${refusals.length} samples are refused, the others are stored: series ${first.line}: ${first.reason}`,
    );
  // Version 2.0 forbids a success status here. Senders of 1.0 would treat a failure as the loss of
  // their samples.
  if (exemplars > 0 && message === VERSION_2)
    return sendLine(
      reply.code(400),
      `${exemplars} exemplars are refused, all samples are stored: set send_exemplars to false`,
    );
  reply.code(204).send();
}

/** Reads either message; throws BadRequestError if it is malformed. */
export function readRequest(message: string, body: Uint8Array, batch: PointBatch): Unstored {
  try {
    return message === VERSION_2 ? readWriteRequest2(body, batch) : readWriteRequest(body, batch);
  } catch (error) {
    if (error instanceof BadRequestError || error instanceof TaosError) throw error;
    throw new BadRequestError(`the body is not a valid ${message}`, { cause: error });
  }
}
