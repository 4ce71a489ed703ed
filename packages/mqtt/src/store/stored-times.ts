import { sqlTypes, ticksPerSecond, type Precision } from '@tdnode/common';
import { printLiteral, printName, printTableName } from '@tdnode/sql';
import type { Series } from '../decode/row.ts';
import { selectRows, type Target } from './target.ts';

/** The first `limit` times from `fromUs` on, or the last ones before `beforeUs`. */
type TimeRange = { readonly limit: number } & (
  | { readonly fromUs: number }
  | { readonly beforeUs: number }
);

/** Reads times of a series' rows, in microseconds since 1970, the nearest first. Throws TaosError. */
export async function storedTimes(
  target: Target,
  precision: Precision,
  { key }: Series,
  range: TimeRange,
): Promise<number[]> {
  const { data, db, user } = target;
  const [table] = await data.catalog(user).tables(db, [key.measurement]);
  if (table?.kind !== 'stable') return [];
  const { columns, tags } = table.schema;
  const perMs = BigInt(ticksPerSecond(precision) / 1000);
  const ticks = (us: number): bigint => (BigInt(us) * perMs) / 1000n;
  const quoted = (text: string): string => printLiteral({ form: 'string', text });
  const ts = printName(columns[0]!.name);
  // Without a name, the table is the one with these tags, which SQL may have created.
  const conditions =
    key.table !== undefined
      ? [`tbname = ${quoted(key.table)}`]
      : key.tags.flatMap(([name, text]) => {
          const tag = tags.find((one) => one.name === name);
          if (tag === undefined) return [];
          const { family } = sqlTypes[tag.type];
          if (family === 'string') return `${printName(name)} = ${quoted(text)}`;
          const isInteger =
            (family === 'signed' || family === 'unsigned') && /^\d{1,15}$/.test(text);
          return isInteger ? `${printName(name)} = ${text}` : [];
        });
  const order = 'fromUs' in range ? 'asc' : 'desc';
  conditions.push(
    'fromUs' in range ? `${ts} >= ${ticks(range.fromUs)}` : `${ts} < ${ticks(range.beforeUs)}`,
  );
  const sql = `select ${ts} from ${printTableName(table)} where ${conditions.join(' and ')} order by ${ts} ${order} limit ${range.limit}`;
  const times: number[] = [];
  for await (const [time] of selectRows(target, sql))
    times.push(Number((BigInt(time!) * 1000n) / perMs));
  return times;
}
