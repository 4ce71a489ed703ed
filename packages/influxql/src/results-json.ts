/** The response to a `/query` request in InfluxDB's JSON, written while the statements run. */

/** What precedes the rows of a series. */
export interface SeriesHead {
  readonly name: string | undefined;
  readonly tags: Readonly<Record<string, string>> | undefined;
  readonly columns: readonly string[];
}

/**
 * Rows as comma-separated JSON arrays. With a `head` they start a series; otherwise they continue
 * one.
 */
export interface SeriesPart {
  readonly head: SeriesHead | undefined;
  readonly rows: string;
}

/** What one statement returns: series, and at the end a warning or an error, if any. */
export type StatementResult = AsyncIterable<
  SeriesPart | { readonly warning: string } | { readonly error: string }
>;

/** `chunked` is one line per statement, `pretty` is indented. */
export type JsonStyle = 'plain' | 'pretty' | 'chunked';

/** The text of the response. Each result is read to its end before the next one is started. */
export async function* resultsJson(
  results: readonly StatementResult[],
  style: JsonStyle,
): AsyncGenerator<string> {
  if (style === 'chunked') {
    for (const [number, result] of results.entries()) yield* envelope([result], number);
    return;
  }
  const parts = envelope(results, 0);
  yield* style === 'pretty' ? indented(parts) : parts;
}

async function* envelope(
  results: readonly StatementResult[],
  firstNumber: number,
): AsyncGenerator<string> {
  if (results.length === 0) {
    yield '{"results":[]}\n';
    return;
  }
  for (const [i, result] of results.entries()) {
    yield `${i === 0 ? '{"results":[' : ','}{"statement_id":${firstNumber + i}`;
    let endOfSeries: string | undefined;
    let message = '';
    for await (const part of result)
      if ('error' in part) message = `,"error":${JSON.stringify(part.error)}`;
      else if ('warning' in part)
        message = `,"messages":${JSON.stringify([{ level: 'warning', text: part.warning }])}`;
      else if (part.head === undefined) yield `,${part.rows}`;
      else {
        const before = endOfSeries === undefined ? ',"series":[' : `${endOfSeries},`;
        const start = `${before}${JSON.stringify(part.head).slice(0, -1)},"values":[`;
        yield start + (part.rows === '' ? ']' : part.rows);
        endOfSeries = part.rows === '' ? '}' : ']}';
      }
    yield `${endOfSeries === undefined ? '' : `${endOfSeries}]`}${message}}`;
  }
  yield ']}\n';
}

/**
 * Works on the text, so that numbers keep all their digits. No part may end within a string, or
 * between empty brackets.
 */
async function* indented(parts: AsyncIterable<string>): AsyncGenerator<string> {
  let depth = 0;
  const line = (): string => `\n${' '.repeat(4 * depth)}`;
  for await (const part of parts)
    yield part.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|\[\]|\{\}|[[\]{},:]/gu, (token) => {
      if (token === ',') return token + line();
      if (token === ':') return ': ';
      if (token === '[' || token === '{') {
        depth++;
        return token + line();
      }
      if (token !== ']' && token !== '}') return token;
      depth--;
      return line() + token;
    });
}
