/** Distinguishes InfluxDB line protocol from CSV, finds its precision, and splits it into requests. */
import { decodeTextStream } from '@tdnode/common';

const LINES_PER_REQUEST = 5000;
const MS_PER_UNIT = { s: 1000, ms: 1, us: 1e-3, ns: 1e-6 };
const YEAR_MS = 365 * 86_400_000;

/** The units of timestamps, as `/write` names them. */
export const PRECISIONS = ['s', 'ms', 'us', 'ns'] as const;

/** How the timestamps of a file's first points are read. */
export interface PointTimes {
  readonly points: number;
  /** Whether those are all points. */
  readonly isWhole: boolean;
  /** Undefined if the user must choose it. */
  readonly precision: (typeof PRECISIONS)[number] | undefined;
  /** The earliest and latest time; undefined without timestamps or a precision. */
  readonly rangeMs: readonly [number, number] | undefined;
}

/** Whether a text begins like line protocol: `measurement,tag=a field=1`. */
export function isLineProtocol(text: string): boolean {
  const line = text.split('\n').find(isPoint) ?? '';
  return /^(?:\\.|[^,\s\\])+(?:,(?:\\.|[^=\s\\])+=(?:\\.|[^,\s\\])+)*\s+(?:\\.|[^=\s\\,])+=\S/u.test(
    line.trim(),
  );
}

function isPoint(line: string): boolean {
  return line.trim() !== '' && !line.startsWith('#');
}

/** The points of a file in batches; throws TextEncodingError. */
export async function* pointBatches(
  chunks: AsyncIterable<Uint8Array>,
  encoding: string | undefined,
): AsyncGenerator<string[]> {
  let batch: string[] = [];
  let rest = '';
  for await (const piece of decodeTextStream(chunks, encoding)) {
    const lines = (rest + piece).split(/\r?\n/u);
    rest = lines.pop()!;
    for (const line of lines.filter(isPoint)) {
      if (batch.push(line) < LINES_PER_REQUEST) continue;
      yield batch;
      batch = [];
    }
  }
  if (isPoint(rest)) batch.push(rest);
  if (batch.length > 0) yield batch;
}

/**
 * Examines the first of `pointBatches`. Unless a precision is `chosen`, it is the protocol's
 * nanoseconds if no time then lands in 1970, or else the one that puts all between 2001 and 2286.
 */
export function pointTimes(lines: readonly string[], chosen: string | undefined): PointTimes {
  const stamps = lines.flatMap((line) => /\s(-?\d+)$/u.exec(line.trimEnd())?.[1] ?? []).map(Number);
  const fits = (unit: keyof typeof MS_PER_UNIT): boolean =>
    stamps
      .map((stamp) => stamp * MS_PER_UNIT[unit])
      .every((ms) => (unit === 'ns' ? Math.abs(ms) >= YEAR_MS : ms >= 1e12 && ms < 1e13));
  const precision = PRECISIONS.find((unit) => unit === chosen) ?? PRECISIONS.findLast(fits);
  const times =
    precision === undefined
      ? []
      : stamps.map((stamp) => Math.round(stamp * MS_PER_UNIT[precision]));
  return {
    points: lines.length,
    isWhole: lines.length < LINES_PER_REQUEST,
    precision,
    rangeMs: times.length === 0 ? undefined : [Math.min(...times), Math.max(...times)],
  };
}
