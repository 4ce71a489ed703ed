/** The rows of a rule's query as series: labels and values, each as JSON text. */
import { SqlType, formatTimestamp, invalidOperation, shortestFloat } from '@tdnode/common';
import { stringText, timeZone, vectorValue } from '@tdnode/common';
import type { Batch, Precision } from '@tdnode/common';
import { ALERT_TEXT_BYTES, sizeOfAlert } from '@tdnode/mnode';
import type { CreateAlert } from '@tdnode/sql';
import type { AlertRows } from '@tdnode/coordinator';

type Value = string | number | boolean | null;

const MIB = 1024 ** 2;
const RULE_BYTES_MAX = 8 * MIB;
const QUOTED_CHARACTERS = 300;
const UTC = timeZone('UTC');

/**
 * The values of each row by its labels. Throws TaosError, and reads no further, at a row that
 * exceeds a limit or has the labels of an earlier one.
 */
export async function activeSeries(
  rows: AlertRows,
  rule: Pick<CreateAlert, 'name' | 'labels'>,
  maxSeries: number,
): Promise<Map<string, string>> {
  const own = [...rule.labels, { name: 'alertname', value: rule.name }];
  const active = new Map<string, string>();
  let bytes = 0;
  for await (const batch of rows.result.batches) {
    if (active.size + batch.rows > maxSeries)
      throw refusal(`the query returns more than ${maxSeries} rows (alertMaxSeries)`);
    for (let row = 0; row < batch.rows; row++) {
      const { labels, values } = seriesOf(rows, own, batch, row);
      if (active.has(labels))
        throw refusal(
          `several rows have the labels ${labels.slice(0, QUOTED_CHARACTERS)}: return one row per series, and select the tags or group keys that tell them apart`,
        );
      bytes += sizeOfAlert({ labels, values });
      if (bytes > RULE_BYTES_MAX)
        throw refusal(`the series take more than ${RULE_BYTES_MAX / MIB} MiB`);
      active.set(labels, values);
    }
  }
  return active;
}

/** As in Prometheus, the rule's labels replace those of the row, and an empty label is no label. */
function seriesOf(
  { columns, result }: AlertRows,
  own: CreateAlert['labels'],
  batch: Batch,
  row: number,
): { readonly labels: string; readonly values: string } {
  const labels = new Map<string, string>();
  const values: [string, Value][] = [];
  for (const { index, name, isLabel } of columns) {
    const { type, precision = result.precision } = result.columns[index]!;
    const value = valueOf(vectorValue(batch.columns[index]!, row), type, precision);
    if (isLabel) labels.set(name, String(value ?? ''));
    else values.push([name, value]);
  }
  for (const { name, value } of own) labels.set(name, value);
  const sorted = [...labels]
    .filter(([, value]) => value !== '')
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  return { labels: jsonOf('labels', sorted), values: jsonOf('values', values) };
}

function jsonOf(what: string, entries: readonly (readonly [string, Value])[]): string {
  const text = JSON.stringify(Object.fromEntries(entries));
  const bytes = Buffer.byteLength(text);
  if (bytes <= ALERT_TEXT_BYTES) return text;
  throw refusal(`the ${what} of a row have ${bytes} bytes, the limit is ${ALERT_TEXT_BYTES}`);
}

/** Numbers that JSON cannot hold exactly become strings. */
function valueOf(cell: ReturnType<typeof vectorValue>, type: SqlType, precision: Precision): Value {
  if (cell === null) return null;
  if (cell instanceof Uint8Array) return stringText(cell, type);
  if (type === SqlType.TIMESTAMP) return formatTimestamp(cell, precision, UTC, 'rfc3339');
  if (type === SqlType.BOOL) return Number(cell) !== 0;
  if (typeof cell === 'bigint')
    return Number.isSafeInteger(Number(cell)) ? Number(cell) : String(cell);
  if (!Number.isFinite(cell)) return String(cell);
  return type === SqlType.FLOAT ? Number(shortestFloat(cell)) : cell;
}

function refusal(detail: string): Error {
  return invalidOperation('invalid alert result', detail);
}
