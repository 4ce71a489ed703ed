import { sqlTypes, ticksPerSecond, type Precision } from '@tdnode/common';
import { build, type Expression } from '@tdnode/sql';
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
  const ticks = (us: number): Expression => build.integer((BigInt(us) * perMs) / 1000n);
  const ts = build.column(columns[0]!.name);
  // Without a name, the table is the one with these tags, which SQL may have created.
  const conditions =
    key.table !== undefined
      ? [build.inTables([key.table])]
      : key.tags.flatMap(([name, text]) => {
          const tag = tags.find((one) => one.name === name);
          if (tag === undefined) return [];
          const { family } = sqlTypes[tag.type];
          if (family === 'string') return build.hasText(name, text);
          const isInteger =
            (family === 'signed' || family === 'unsigned') && /^\d{1,15}$/.test(text);
          return isInteger
            ? build.binary(build.column(name), '=', build.integer(Number(text)))
            : [];
        });
  const order = 'fromUs' in range ? 'asc' : 'desc';
  conditions.push(
    'fromUs' in range
      ? build.binary(ts, '>=', ticks(range.fromUs))
      : build.binary(ts, '<', ticks(range.beforeUs)),
  );
  const select = build.select([ts], build.table(table), {
    where: build.allOf(conditions),
    orderBy: [build.order(ts, order)],
    limit: build.limit(range.limit),
  });
  const times: number[] = [];
  for await (const [time] of selectRows(target, select))
    times.push(Number((BigInt(time!) * 1000n) / perMs));
  return times;
}
