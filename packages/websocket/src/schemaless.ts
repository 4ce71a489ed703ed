/** The action `insert`: line protocol, or OpenTSDB's lines or JSON. */
import { invalidOperation } from '@tdnode/common';
import {
  BadRequestError,
  LineParser,
  keyRewriteOf,
  parseJson,
  pointOfJson,
  pointsOfLines,
  readMetrics,
  timeUnitOf,
} from '@tdnode/protocols';
import type { ReadPoints } from '@tdnode/coordinator';
import { textOf, type Members } from './messages.ts';

const parser = new LineParser();

/** The points in the action's arguments; throws TaosError. `nowMs` is the time of lines without one. */
export function pointsOfInsert(args: Members, nowMs: number): ReadPoints {
  const text = textOf(args['data']);
  if (/\p{Cs}/u.test(text))
    throw invalidOperation('invalid parameters', 'the data is not valid Unicode');
  const data = Buffer.from(text);
  const protocol = Number(args['protocol']);
  try {
    if (protocol === 2) return readMetrics(pointsOfLines(data));
    if (protocol !== 1)
      return readMetrics([parseJson(data)].flat().map((value) => pointOfJson(value)));
    const unit = timeUnitOf(textOf(args['precision']));
    const rewrite = keyRewriteOf('', textOf(args['table_name_key']));
    return (batch) => parser.parse(data, unit, nowMs, batch, rewrite);
  } catch (error) {
    throw error instanceof BadRequestError
      ? invalidOperation('invalid parameters', error.message)
      : error;
  }
}
