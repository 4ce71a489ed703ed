/** Parses the parameters of `/rest/subscribe`. */
import { invalidOperation } from '@tdnode/common';
import type { SubscriptionSource, SubscriptionStart } from '@tdnode/coordinator';
import type { TimeForm } from '../formats/row-format.ts';

/** The choices of one request. */
export interface StreamParameters {
  readonly source: SubscriptionSource;
  readonly start: SubscriptionStart;
  readonly form: TimeForm;
  /** `batch` keeps what JSON cannot: infinities, all digits, and strings that are not UTF-8. */
  readonly values: 'json' | 'batch';
}

/** `Last-Event-ID` overrides `resume`, which overrides `from`: a client that reconnects repeats its URL. Throws 512. */
export function streamParametersOf(
  query: URLSearchParams,
  body: string,
  lastEventId: string | undefined,
): StreamParameters {
  const from = choiceOf(query, 'from', ['latest', 'earliest']);
  const token = lastEventId || query.get('resume');
  return {
    source: sourceOf(query, body),
    start: token === null ? from : { token },
    form: choiceOf(query, 'time', ['local', 'utc', 'epoch']),
    values: choiceOf(query, 'values', ['json', 'batch']),
  };
}

function sourceOf(query: URLSearchParams, body: string): SubscriptionSource {
  const sources: SubscriptionSource[] = [
    ...query.getAll('topic').map((topic) => ({ topic })),
    ...query.getAll('sql').map((sql) => ({ sql })),
    ...(body.trim() === '' ? [] : [{ sql: body }]),
  ];
  if (sources.length === 1) return sources[0]!;
  throw invalidOperation(
    'invalid subscription',
    `the request has ${sources.length} sources; give one: topic=<name>, sql=<select>, or a select as the body`,
  );
}

/** The first choice is the default. */
function choiceOf<T extends string>(
  query: URLSearchParams,
  name: string,
  choices: readonly [T, ...T[]],
): T {
  const value = query.get(name) ?? choices[0];
  const choice = choices.find((one) => one === value);
  if (choice !== undefined) return choice;
  throw invalidOperation(
    'invalid subscription',
    `${name} is '${value}', it must be one of ${choices.join(', ')}`,
  );
}
