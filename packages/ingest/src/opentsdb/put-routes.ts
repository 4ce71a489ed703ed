/** JSON arrays of points over HTTP: OpenTSDB's `/api/put`, and collectd's write_http (docs/protocol/opentsdb.md). */
import type { WebAnswer, WebRequest, WebRoute } from '@tdnode/taosc';
import { pointOfValueList } from '../collectd/values.ts';
import { databaseOf, enter } from '../door/login.ts';
import { BadRequestError, plainFailure } from '../door/failure.ts';
import { addPoint, type Point } from '../points/add-point.ts';
import type { PointStore, StoredPoints } from '../store/point-store.ts';
import { pointOfJson } from './put.ts';

const PUT_PATH = '/opentsdb/v1/put/json/';

/** The routes of protocols that send points as JSON objects. */
export function jsonPointRoutes(store: PointStore, timezone: string): WebRoute[] {
  const handler =
    (
      read: (value: unknown) => Point | string,
      answer: (stored: StoredPoints, request: WebRequest) => WebAnswer,
    ) =>
    async (request: WebRequest): Promise<WebAnswer> => {
      try {
        return answer(await write(request, read, store, timezone), request);
      } catch (error) {
        return plainFailure(request, error);
      }
    };
  const put = handler(pointOfJson, putAnswer);
  const collectd = handler(pointOfValueList, ({ refusals }) =>
    refusals.length === 0 ? { status: 200 } : refusedAnswer(refusals[0]!.reason),
  );
  return [
    { methods: ['POST'], path: '/api/put', handle: put },
    { methods: ['POST'], path: `${PUT_PATH}*`, handle: put },
    { methods: ['POST'], path: '/collectd/v1/write', handle: collectd },
  ];
}

async function write(
  request: WebRequest,
  read: (value: unknown) => Point | string,
  store: PointStore,
  timezone: string,
): Promise<StoredPoints> {
  const login = await enter(request);
  const db = databaseOf(request, PUT_PATH);
  const values = arrayOf(await request.body());
  if (values.length === 0) return { rows: 0, refusals: [] };
  const session = { user: login.user, db: undefined, timezone };
  return store.write(
    db,
    (batch) => {
      for (const [i, value] of values.entries()) {
        const point = read(value);
        if (typeof point === 'string') batch.refuse(i + 1, point);
        else addPoint(batch, point, i + 1);
      }
    },
    session,
  );
}

/** One object or an array of them. */
function arrayOf(body: Uint8Array): readonly unknown[] {
  try {
    const value: unknown = JSON.parse(Buffer.from(body).toString());
    return Array.isArray(value) ? value : [value];
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new BadRequestError(`the body is not valid JSON: ${reason}`, { cause: error });
  }
}

/** 204, or what `?summary` and `?details` ask for. */
function putAnswer({ rows, refusals }: StoredPoints, { query }: WebRequest): WebAnswer {
  const hasDetails = query.has('details');
  const status = refusals.length === 0 ? (hasDetails || query.has('summary') ? 200 : 204) : 400;
  if (status === 204) return { status };
  const errors = hasDetails ? { errors: refusals.map(({ reason }) => ({ error: reason })) } : {};
  const body = { success: rows, failed: refusals.length, ...errors };
  if (hasDetails || query.has('summary'))
    return { status, headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  return refusedAnswer(refusals[0]!.reason);
}

function refusedAnswer(message: string): WebAnswer {
  const body = JSON.stringify({ error: { code: 400, message } });
  return { status: 400, headers: { 'Content-Type': 'application/json' }, body };
}
