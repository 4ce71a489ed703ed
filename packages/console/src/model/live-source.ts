/** Turns the statement `subscribe` into a request to `/rest/subscribe`. Pure. */
import { firstTokens, nameOf } from './first-tokens.ts';

/** The URL parameters and the body of that request. */
export interface LiveSource {
  readonly parameters: Readonly<Record<string, string>>;
  readonly body: string;
}

/** Throws an Error with `usage` as its message if a topic is followed by anything but `from earliest` or `from latest`. */
export function liveSourceOf(subscribe: string, usage: string): LiveSource {
  const tokens = firstTokens(subscribe);
  const [, second, , ...rest] = tokens.map(([token]) => token.toLowerCase());
  if (second !== 'topic') {
    // Spaces replace the keyword, so that the position of an error still fits the statement.
    const end = tokens[0]!.index + 'subscribe'.length;
    return { parameters: {}, body: ' '.repeat(end) + subscribe.slice(end) };
  }
  const name = tokens[2]?.[0];
  if (name === undefined || !/^(?:from (?:earliest|latest))?$/u.test(rest.join(' ')))
    throw new Error(usage);
  return { parameters: { topic: nameOf(name), from: rest[1] ?? 'latest' }, body: '' };
}
