/** Metrics by OpenTelemetry's protocol over HTTP, as protobuf and as JSON (docs/protocol/otlp.md). */
import type { WebAnswer, WebRequest, WebRoute } from '@tdnode/taosc';
import { PbfWriter } from 'pbf';
import { BadRequestError, failureOf } from '../door/failure.ts';
import { databaseOf, enter } from '../door/login.ts';
import { addPoint } from '../points/add-point.ts';
import type { PointStore, StoredPoints } from '../store/point-store.ts';
import { decodeRequest } from './decode.ts';
import { pointsOfRequest } from './points.ts';

/** Exporters add `/v1/metrics` to the address that they are given. */
const PATH = '/otlp/';
const SUFFIX = /\/v1\/metrics$/u;
/** The database of those who name none. */
const DATABASE = 'otlp';

/** The routes of OTLP. */
export function otlpRoutes(store: PointStore, timezone: string): WebRoute[] {
  const handle = async (request: WebRequest): Promise<WebAnswer> => {
    const isJson = request.headers['content-type']?.startsWith('application/json') === true;
    try {
      return answer(isJson, 200, await write(request, isJson, store, timezone));
    } catch (error) {
      const { status, headers, sentence } = failureOf(request, error);
      return { ...answer(isJson, status, sentence), headers: { ...headers, ...typeOf(isJson) } };
    }
  };
  return ['/v1/metrics', `${PATH}*`].map((path) => ({ methods: ['POST'], path, handle }));
}

async function write(
  request: WebRequest,
  isJson: boolean,
  store: PointStore,
  timezone: string,
): Promise<StoredPoints> {
  const { user } = await enter(request);
  const path = request.path.replace(SUFFIX, '');
  const db = databaseOf({ path, query: request.query }, PATH, DATABASE);
  const body = await request.body();
  const points = pointsOfRequest(isJson ? parsed(body) : decodeRequest(body));
  if (points.length === 0) return { rows: 0, refusals: [] };
  return store.write(
    db,
    (batch) =>
      points.forEach((point, i) => {
        if (typeof point === 'string') batch.refuse(i + 1, point);
        else addPoint(batch, point, i + 1);
      }),
    { user, db: undefined, timezone },
  );
}

function parsed(body: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(body).toString());
  } catch (error) {
    throw new BadRequestError('the body is not valid JSON', { cause: error });
  }
}

function typeOf(isJson: boolean): Readonly<Record<string, string>> {
  return { 'Content-Type': isJson ? 'application/json' : 'application/x-protobuf' };
}

/**
 * Success with what was refused (`partialSuccess { 1: rejected, 2: message }`), or a failure (`Status { 2: message }`). Exporters
 * must not send refused points again, so these are no failure.
 */
function answer(isJson: boolean, status: number, what: StoredPoints | string): WebAnswer {
  const headers = typeOf(isJson);
  if (typeof what === 'string')
    return { status, headers, body: isJson ? JSON.stringify({ message: what }) : statusOf(what) };
  const [first] = what.refusals;
  if (first === undefined) return { status, headers, body: isJson ? '{}' : '' };
  const rejectedDataPoints = what.refusals.length;
  const errorMessage = `${rejectedDataPoints} points are refused: ${first.reason}`;
  if (isJson) {
    const partialSuccess = { rejectedDataPoints, errorMessage };
    return { status, headers, body: JSON.stringify({ partialSuccess }) };
  }
  const writer = new PbfWriter();
  writer.writeMessage(1, writePartial, { rejectedDataPoints, errorMessage });
  return { status, headers, body: writer.finish() };
}

function writePartial(
  { rejectedDataPoints, errorMessage }: { rejectedDataPoints: number; errorMessage: string },
  writer: PbfWriter,
): void {
  writer.writeVarintField(1, rejectedDataPoints);
  writer.writeStringField(2, errorMessage);
}

/** `google.rpc.Status` with a message. */
function statusOf(message: string): Uint8Array {
  const writer = new PbfWriter();
  writer.writeStringField(2, message);
  return writer.finish();
}
