/** Requests about MQTT sources. See docs/write/mqtt.md. */
import { quoteText } from '../model/quote.ts';
import type { Row } from '../model/table.ts';
import { emptyUntilCreated, serverErrorOf } from './server-error.ts';
import type { Session } from './session.ts';
import { queryRows } from './sql.ts';

/** A row that a source would store. */
export interface PreviewedRow {
  readonly supertable: string;
  readonly table: string;
  /** ISO 8601. */
  readonly time: string;
  readonly tags: Readonly<Record<string, unknown>>;
  readonly columns: Readonly<Record<string, unknown>>;
}

/** A message, with the first of its `rowCount` rows, and the reason if it would be rejected. */
export interface PreviewedMessage {
  readonly topic: string;
  readonly payload: string;
  readonly rowCount: number;
  readonly rows: readonly PreviewedRow[];
  readonly reason: string | null;
}

/** The response of `/mqtt/preview`. */
export interface SourcePreview {
  readonly messages: readonly PreviewedMessage[];
  readonly warning: string | null;
}

/** Tries a `create source` on the next five messages within `seconds`. Throws ServerError. */
export async function previewSource(
  session: Session,
  sql: string,
  seconds: number,
  signal: AbortSignal,
): Promise<SourcePreview> {
  const response = await fetch(`/mqtt/preview?seconds=${seconds}&limit=5&dialect=2`, {
    method: 'POST',
    headers: { Authorization: session.authorization, 'Content-Type': 'text/plain' },
    body: sql,
    signal,
  });
  if (!response.ok) throw await serverErrorOf(response);
  return (await response.json()) as SourcePreview;
}

/** The last 100 messages that a source could not store, newest first. */
export function rejectedMessages(
  session: Session,
  source: string,
  signal: AbortSignal,
): Promise<Row[]> {
  const sql = `select ts, mqtt_topic, payload, bytes, reason from mqtt_log.rejected where source = ${quoteText(source)} order by ts desc limit 100`;
  return emptyUntilCreated(queryRows(session, sql, { signal }));
}
