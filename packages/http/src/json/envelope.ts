/**
 * What stands around the rows of an answer, and answers without rows, as 2.1.2 writes them plus
 * `"code":0` behind the status of a success, which clients of later generations look for.
 */
import { SqlType, typeName, type TaosError } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';

/** Its `Content-Type`. */
export const JSON_TYPE = 'application/json;charset=utf-8';

/** `{"status":"succ",…,"data":[`. */
export function answerPrefix(columns: readonly ResultColumn[]): string {
  const head = columns.map((column) => JSON.stringify(column.name)).join(',');
  const meta = columns
    .map((column) => `[${JSON.stringify(column.name)},${column.type},${column.bytes}]`)
    .join(',');
  return `{"status":"succ","code":0,"head":[${head}],"column_meta":[${meta}],"data":[`;
}

/** `],"rows":n}`; an answer that was cut says so. */
export function answerSuffix(rows: number, truncated: boolean): string {
  return truncated ? `],"rows":${rows},"truncated":true}` : `],"rows":${rows}}`;
}

const ackPrefix =
  '{"status":"succ","code":0,"head":["affected_rows"],"column_meta":[["affected_rows",4,4]],"data":[[';

/** The answer of a statement that changed something; `columns` head the count instead of `affected_rows`. */
export function affectedAnswer(rows: number, columns?: readonly ResultColumn[]): string {
  if (columns === undefined) return `${ackPrefix}${rows}]],"rows":1}`;
  return `${answerPrefix(columns)}[${rows}]${answerSuffix(1, false)}`;
}

/** `desc` has no double quotes: 2.1.2 turns them into single ones. */
export function errorAnswer(error: TaosError): string {
  const text = error.message.replaceAll('"', "'");
  return `{"status":"error","code":${error.code},"desc":${JSON.stringify(text)}}`;
}

/** Answers of login and OPTIONS. */
export function noticeAnswer(text: string): string {
  return `{"status":"succ","code":0,"desc":${JSON.stringify(text)}}`;
}

/** `{"code":0,"column_meta":[["ts","TIMESTAMP",8]],"data":[`: what TDengine 3 answers. */
export function answerPrefix3(columns: readonly ResultColumn[]): string {
  const meta = columns.map(({ name, type, bytes }) => [name, typeName3(type), bytes]);
  return `{"code":0,"column_meta":${JSON.stringify(meta)},"data":[`;
}

/** What TDengine 3 answers to a statement that changed something. */
export function affectedAnswer3(rows: number): string {
  return `{"code":0,"column_meta":[["affected_rows","INT",4]],"data":[[${rows}]],"rows":1}`;
}

/** TDengine 3's clients show nothing but this: so `desc` has what is wrong with which word, too. */
export function errorAnswer3({ code, message, detail }: TaosError): string {
  const desc = detail === undefined ? message : `${message}: ${detail}`;
  return JSON.stringify({ code, desc });
}

function typeName3(type: SqlType): string {
  return type === SqlType.BINARY ? 'VARCHAR' : typeName(type);
}
