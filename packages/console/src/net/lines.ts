/** Reads a response of lines that has no end of its own. */
import { serverErrorOf } from './server-error.ts';

/** Such responses have a line at least every 10 s. */
const SILENCE_MS = 25_000;

/**
 * Calls `take` for each non-empty line. Throws ServerError, an Error if the server goes silent, or
 * an AbortError after `signal`.
 */
export async function readLines(
  url: string,
  init: RequestInit & { readonly signal: AbortSignal },
  take: (line: string) => void,
): Promise<void> {
  const ending = new AbortController();
  const onSilence = (): void => ending.abort(new Error('the server has stopped responding'));
  let timer = setTimeout(onSilence, SILENCE_MS);
  try {
    const signal = AbortSignal.any([init.signal, ending.signal]);
    const response = await fetch(url, { ...init, signal });
    if (!response.ok || response.body === null) throw await serverErrorOf(response);
    let rest = '';
    for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
      clearTimeout(timer);
      timer = setTimeout(onSilence, SILENCE_MS);
      const lines = text.split('\n');
      lines[0] = rest + lines[0]!;
      rest = lines.pop()!;
      for (const line of lines) if (line !== '') take(line);
    }
  } finally {
    clearTimeout(timer);
  }
}
