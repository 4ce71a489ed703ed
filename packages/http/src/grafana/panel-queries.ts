/** `/grafana/query`, as the plug-in of TDengine 2.1 asks it: several statements in one request, each for a line of a panel. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { RequestContext, SqlService } from '@tdnode/taosc';
import { refuseSubscribe } from '../subscribe/refusal.ts';
import { Datapoints, type PanelQuery } from './datapoints.ts';

const MAX_QUERIES = 100;

/** What the plug-in is told when it asks for nothing in particular. */
export const HEARTBEAT = '{"message":"Grafana server receive a quest from you!"}';

/** The queries of a request; throws TaosError. */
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

/** The answer to all queries; one that fails has no lines, as in 2.1.2. Throws 512 if one is `subscribe`. */
export async function answerPanelQueries(
  queries: readonly PanelQuery[],
  service: SqlService,
  context: RequestContext,
  rowLimit: number,
): Promise<string> {
  for (const { sql } of queries) refuseSubscribe(Buffer.from(sql));
  const lines: string[] = [];
  for (const query of queries) {
    const line = await answer(query, service, context, rowLimit);
    if (line !== '') lines.push(line);
  }
  return `[${lines.join(',')}]`;
}

async function answer(
  query: PanelQuery,
  service: SqlService,
  context: RequestContext,
  rowLimit: number,
): Promise<string> {
  try {
    const result = await service.execute(Buffer.from(query.sql), context);
    if (result.kind !== 'rows') return '';
    const points = new Datapoints(query, result.columns, result.precision);
    for await (const batch of result.batches) {
      points.add(batch, Math.min(batch.rows, rowLimit - points.rows));
      if (points.rows >= rowLimit) break;
    }
    return points.text();
  } catch (error) {
    if (error instanceof TaosError) return '';
    throw error;
  }
}
