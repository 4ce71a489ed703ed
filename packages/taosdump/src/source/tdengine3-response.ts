/** Reads a response of taosAdapter's `/rest/sql`. Pure. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { textOf, type RestValue } from './rest-json.ts';

/** "Table does not exist", from TDengine's parser in several releases, and from a vnode. */
const NO_TABLE: ReadonlySet<number> = new Set([0x2603, 0x2662, 0x0618]);
/** The fraction has all digits of the database's precision. */
const TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\.((?:\d{3}){1,3})(Z|[+-]\d\d:\d\d)$/u;

/** A result in which times are ticks, as TDengine 2 prints them. */
export interface Tdengine3Rows {
  readonly names: readonly string[];
  readonly rows: readonly (readonly RestValue[])[];
}

/** Returns the result, or why the body is none. Throws TaosError, with `detail`, if it is an error. */
export function readTdengine3Response(
  body: ReadonlyMap<string, RestValue>,
  detail: string,
): Tdengine3Rows | string {
  const code = body.has('code') ? Number(textOf(body.get('code'))) : 0;
  if (code !== 0) {
    const known = NO_TABLE.has(code) ? ErrorCode.MND_INVALID_TABLE_NAME : code;
    throw new TaosError(known, textOf(body.get('desc')), { detail });
  }
  const [meta, data] = [body.get('column_meta'), body.get('data')];
  if (!Array.isArray(meta) || !meta.every(Array.isArray) || !Array.isArray(data))
    return 'the response lacks column_meta or data';
  const rows = data.filter(
    (row): row is RestValue[] => Array.isArray(row) && row.length === meta.length,
  );
  if (rows.length < data.length) return 'a row lacks a value';
  for (const [at, [, type]] of meta.entries()) {
    if (textOf(type) !== 'TIMESTAMP') continue;
    for (const row of rows) {
      if (row[at] === null) continue;
      const ticks = ticksOf(textOf(row[at]));
      if (ticks === undefined) return `"${textOf(row[at])}" is not a time`;
      row[at] = String(ticks);
    }
  }
  return { names: meta.map(([name]) => textOf(name)), rows };
}

function ticksOf(text: string): bigint | undefined {
  const [, second, fraction, zone] = TIME.exec(text) ?? [];
  const ms = Date.parse(`${second}${zone}`);
  if (fraction === undefined || Number.isNaN(ms)) return undefined;
  return BigInt(ms / 1000) * 10n ** BigInt(fraction.length) + BigInt(fraction);
}
