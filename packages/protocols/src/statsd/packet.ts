/**
 * Lines of StatsD and DogStatsD. Pure.
 *
 *   name ':' value (':' value)* '|' type ['|@' rate] ['|#' tag [':' text] (',' …)*] ['|T' seconds]
 *   name ':' value '|' type ['|@' rate] (':' value '|' type ['|@' rate])*
 */
import { linesOf } from '../opentsdb/put.ts';

/** One value of a metric. */
export interface StatsdValue {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'timing' | 'histogram' | 'set';
  /** The text of a set's member; a number for all others. */
  readonly value: number | string;
  /** For a gauge: a signed value such as `+1` adjusts it instead of setting it. */
  readonly isRelative: boolean;
  /** The sample rate, by which counts are divided. */
  readonly rate: number;
  /** Sorted by name, without duplicate pairs. Values with the same array belong to the same metric. */
  readonly tags: readonly (readonly [name: string, value: string])[];
  /** Unix time in ms, if the sender has aggregated the value itself. */
  readonly time: number | undefined;
}

const types: Readonly<Record<string, StatsdValue['type']>> = {
  c: 'counter',
  g: 'gauge',
  ms: 'timing',
  h: 'histogram',
  d: 'histogram',
  s: 'set',
};

/** What a packet holds. */
export interface Packet {
  readonly values: StatsdValue[];
  /** Why lines could not be read. */
  readonly refusals: string[];
  /** The number of DogStatsD events and service checks, which are not metrics. */
  events: number;
}

/** Reads a datagram. */
export function readPacket(bytes: Buffer): Packet {
  const packet: Packet = { values: [], refusals: [], events: 0 };
  for (const given of linesOf(bytes)) {
    const line = given?.trim();
    if (line === undefined) packet.refusals.push('a line is not valid UTF-8');
    else if (line.startsWith('_e{') || line.startsWith('_sc|')) packet.events++;
    else if (line !== '') {
      const values = splitMetrics(line).map(readMetric);
      if (values.includes(undefined)) packet.refusals.push(`cannot read "${line}"`);
      else for (const value of values.flat()) packet.values.push(value!);
    }
  }
  return packet;
}

/**
 * `a:1|c:2|ms` is `a:1|c` and `a:2|ms`. A colon in tags or other extensions separates nothing. The
 * name is bounded, because it is copied for each value.
 */
function splitMetrics(line: string): string[] {
  const [, name, rest] = /^([^:|]{1,512}):([^|#]+\|[a-z]+(?:\|@[^:|]+)?:[^#]+)$/u.exec(line) ?? [];
  return rest === undefined ? [line] : rest.split(':').map((part) => `${name}:${part}`);
}

function readMetric(line: string): StatsdValue[] | undefined {
  const [head = '', letter = '', ...extensions] = line.split('|');
  const type = Object.hasOwn(types, letter) ? types[letter] : undefined;
  const words = head.split(':');
  // A set has one member, which may contain colons. Otherwise the name ends where only numbers follow.
  const first =
    type === 'set' ? 1 : Math.max(1, words.findLastIndex((word) => !isNumber(word)) + 1);
  const name = words.slice(0, first).join(':');
  const texts = type === 'set' ? [words.slice(1).join(':')] : words.slice(first);
  const extension = (mark: string): string | undefined =>
    extensions.findLast((one) => one.startsWith(mark))?.slice(1);
  const rate = Number(extension('@') ?? 1);
  const seconds = extension('T');
  if (type === undefined || name === '' || !texts[0] || !(rate > 0 && rate <= 1)) return undefined;
  if (seconds !== undefined && !isNumber(seconds)) return undefined;
  const shared = {
    name,
    type,
    rate,
    tags: tagsOf(extension('#') ?? ''),
    time: seconds === undefined ? undefined : Number(seconds) * 1000,
  };
  return texts.map((text) => ({
    ...shared,
    value: type === 'set' ? text : Number(text),
    isRelative: type === 'gauge' && /^[+-]/u.test(text),
  }));
}

function isNumber(word: string): boolean {
  return word.trim() !== '' && Number.isFinite(Number(word));
}

function tagsOf(text: string): StatsdValue['tags'] {
  const pairs = text
    .split(',')
    .filter((tag) => tag !== '')
    .map((tag) => (tag.includes(':') ? tag : `${tag}:true`));
  return [...new Set(pairs)]
    .map((tag) => [tag.slice(0, tag.indexOf(':')), tag.slice(tag.indexOf(':') + 1)] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1));
}
