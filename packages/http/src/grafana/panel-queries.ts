/**
 * `/grafana/query` for TDengine 2.1's Grafana plugin: one request carries all the queries of a
 * panel.
 */
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import type { RequestContext, SqlService } from '@tdnode/coordinator';
import { refuseSubscribe } from '../requests/refuse-subscribe.ts';
import { Datapoints, type PanelQuery } from './datapoints.ts';

const MAX_QUERIES = 100;
/** The response is built in memory. This holds about a million points, for all queries together. */
const MAX_PANEL_MIB = 64;

/** The response to the plugin's connection test. */
export const HEARTBEAT = '{"message":"Grafana server receive a quest from you!"}';

/** Parses a request body. Throws TaosError. */
export function readPanelQueries(body: Uint8Array): PanelQuery[] {
  let given: unknown;
  try {
    given = JSON.parse(Buffer.from(body).toString());
  } catch (error) {
    throw new TaosError(ErrorCode.HTTP_GC_REQ_PARSE_ERROR, undefined, { cause: error });
  }
  if (!Array.isArray(given) || given.length === 0)
    throw new TaosError(ErrorCode.HTTP_GC_QUERY_NULL);
  if (given.length > MAX_QUERIES) throw new TaosError(ErrorCode.HTTP_GC_QUERY_SIZE);
  const text = (value: unknown): string => (typeof value === 'string' ? value : '');
  return (given as unknown[])
    .map((one) => (one ?? {}) as Readonly<Record<string, unknown>>)
    .map(({ refId, alias, sql }) => ({ refId: text(refId), alias: text(alias), sql: text(sql) }))
    .filter(({ refId, sql }) => refId !== '' && sql !== '');
}

/**
 * Runs the queries and returns the response body. As in 2.1.2, a refused query contributes no
 * series. Throws if a result is incomplete, and 512 if any query is `subscribe`.
 */
export async function runPanelQueries(
  queries: readonly PanelQuery[],
  service: SqlService,
  context: RequestContext,
  rowLimit: number,
): Promise<string> {
  for (const { sql } of queries) refuseSubscribe(Buffer.from(sql));
  const lines: string[] = [];
  let bytes = MAX_PANEL_MIB * 2 ** 20;
  for (const query of queries) {
    const points = await runPanelQuery(query, service, context, { rows: rowLimit, bytes });
    if (points === undefined || points.rows === 0) continue;
    bytes -= points.bytes;
    lines.push(points.text());
  }
  return `[${lines.join(',')}]`;
}

async function runPanelQuery(
  query: PanelQuery,
  service: SqlService,
  context: RequestContext,
  limit: { readonly rows: number; readonly bytes: number },
): Promise<Datapoints | undefined> {
  const result = await service.execute(Buffer.from(query.sql), context).catch(noResult);
  if (result?.kind !== 'rows') return undefined;
  const points = new Datapoints(query, result.columns, result.precision);
  for await (const batch of result.batches) {
    // The response cannot mark a result as truncated, so fail instead of silently omitting series.
    if (points.rows + batch.rows > limit.rows)
      throw invalidOperation(
        `the result has more than ${limit.rows} rows`,
        `query ${query.refId}: use longer intervals, or raise restfulRowLimit`,
      );
    points.add(batch, batch.rows);
    if (points.bytes > limit.bytes)
      throw invalidOperation(
        `the panel's results take more than ${MAX_PANEL_MIB} MiB`,
        `query ${query.refId}: use longer intervals, or fewer series`,
      );
  }
  return points;
}

function noResult(error: unknown): undefined {
  if (error instanceof TaosError) return undefined;
  throw error;
}
