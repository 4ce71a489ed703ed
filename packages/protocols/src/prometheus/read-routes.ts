/**
 * Remote read: any Prometheus evaluates PromQL, rules and alerts over what is stored here
 * (docs/write/prometheus.md).
 */
import { WARNING_HEADER, warningHeaderOf } from '@tdnode/common';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { databaseOf } from '../database-name.ts';
import { protocolErrorHandler, sendLine } from '../failure.ts';
import type { ProtocolServices } from '../services.ts';
import { readReadRequest, writeReadResponse, type SampleSeries } from './read-request.ts';
import { SampleSource } from './read-samples.ts';
import { SNAPPY, snappy } from './snappy.ts';
import { DATABASE } from './write-routes.ts';

/** The path before the name of the database. */
const PATH = '/prometheus/v1/remote_read/';

/** The plugin of remote read. */
export function remoteReadRoute(services: ProtocolServices): FastifyPluginAsync {
  return async (app) => {
    app.setErrorHandler(protocolErrorHandler(sendLine));
    for (const url of [`${PATH}*`, '/api/v1/read'])
      app.post(url, { config: { auth: 'protocol' } }, (request, reply) =>
        read(request, reply, services),
      );
  };
}

async function read(
  request: FastifyRequest,
  reply: FastifyReply,
  { data }: ProtocolServices,
): Promise<void> {
  const db = databaseOf(request, PATH, DATABASE);
  const queries = readReadRequest(await request.payload.read(SNAPPY));
  using account = data.openAccount(request.user);
  const memory = data.resultMemory(account);
  const source = new SampleSource(data, db, reply.sqlContext({ dialect: 2 }), memory);
  const results: SampleSeries[][] = [];
  for (const query of queries) results.push(await source.read(query));
  const { buffer, byteOffset, length } = writeReadResponse(results);
  results.length = 0; // compression takes their memory
  const { compress } = await snappy;
  const body = await compress(Buffer.from(buffer, byteOffset, length));
  if (source.warning !== undefined) reply.header(WARNING_HEADER, warningHeaderOf(source.warning));
  reply.type('application/x-protobuf').header('Content-Encoding', 'snappy').send(body);
}
