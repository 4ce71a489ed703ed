/**
 * The JSON around a result's rows, and responses without rows. The 2.1.2 format is extended with
 * `"code":0` on success, which newer clients check.
 */
import { SqlType, typeName, type TaosError } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';

/** The `Content-Type` of JSON responses. */
export const JSON_TYPE = 'application/json;charset=utf-8';

/** `{"status":"succ",…,"data":[`. */
export function resultPrefix(columns: readonly ResultColumn[]): string {
  const head = columns.map((column) => JSON.stringify(column.name)).join(',');
  const meta = columns
    .map((column) => `[${JSON.stringify(column.name)},${column.type},${column.bytes}]`)
    .join(',');
  return `{"status":"succ","code":0,"head":[${head}],"column_meta":[${meta}],"data":[`;
}

/** `],"rows":n}`, with `"truncated":true` if the row limit was hit, and the result's warning. */
export function resultSuffix(rows: number, truncated: boolean, warning?: string): string {
  const cut = truncated ? ',"truncated":true' : '';
  const warned = warning === undefined ? '' : `,"warning":${JSON.stringify(warning)}`;
  return `],"rows":${rows}${cut}${warned}}`;
}

const ackPrefix =
  '{"status":"succ","code":0,"head":["affected_rows"],"column_meta":[["affected_rows",4,4]],"data":[[';

/**
 * The response to a statement that returns a row count. `columns` replaces the default
 * `affected_rows` column.
 */
export function affectedResponse(
  rows: number,
  columns?: readonly ResultColumn[],
  warning?: string,
): string {
  if (columns === undefined) return `${ackPrefix}${rows}${affectedSuffix(warning)}`;
  return `${resultPrefix(columns)}[${rows}${affectedSuffix(warning)}`;
}

function affectedSuffix(warning: string | undefined): string {
  return warning === undefined ? ']],"rows":1}' : `]${resultSuffix(1, false, warning)}`;
}

/** An error response. As in 2.1.2, double quotes in `desc` become single quotes, so the cause has a member of its own. */
export function errorResponse(error: TaosError, detail?: string): string {
  const desc = error.message.replaceAll('"', "'");
  return JSON.stringify({ status: 'error', code: error.code, desc, detail });
}

/** The response to login and OPTIONS requests. */
export function noticeResponse(text: string): string {
  return `{"status":"succ","code":0,"desc":${JSON.stringify(text)}}`;
}

/** The TDengine 3 prefix: `{"code":0,"column_meta":[["ts","TIMESTAMP",8]],"data":[`. */
export function resultPrefix3(columns: readonly ResultColumn[]): string {
  const meta = columns.map(({ name, type, bytes }) => [name, typeName3(type), bytes]);
  return `{"code":0,"column_meta":${JSON.stringify(meta)},"data":[`;
}

/** The TDengine 3 response to a statement that returns a row count. */
export function affectedResponse3(rows: number, warning?: string, isObject = false): string {
  const prefix = '{"code":0,"column_meta":[["affected_rows","INT",4]],"data":[';
  if (isObject) return `${prefix}{"affected_rows":${rows}}${resultSuffix(1, false, warning)}`;
  return `${prefix}[${rows}${affectedSuffix(warning)}`;
}

/** A TDengine 3 error response. Its clients show only `desc`, so that includes the detail. */
export function errorResponse3({ code, message, detail }: TaosError): string {
  const desc = detail === undefined ? message : `${message}: ${detail}`;
  return JSON.stringify({ code, desc });
}

function typeName3(type: SqlType): string {
  return type === SqlType.BINARY ? 'VARCHAR' : typeName(type);
}
