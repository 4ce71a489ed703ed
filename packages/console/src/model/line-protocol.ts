/** Distinguishes InfluxDB line protocol from CSV, and splits it into requests. */
import { decodeTextStream } from '@tdnode/common';

const LINES_PER_REQUEST = 5000;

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
  for await (const piece of decodeTextStream(chunks, { encoding })) {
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
