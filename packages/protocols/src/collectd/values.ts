/**
 * Converts the JSON of collectd's write_http plugin to points: one supertable per plugin and type,
 * one column per value. Pure.
 */
import type { Point } from '../add-point.ts';
import { numberIn } from '../body-text.ts';

/** Returns the point of a value list, or the reason why it is invalid. */
export function pointOfValueList(value: unknown): Point | string {
  if (typeof value !== 'object' || value === null) return 'a value list is a JSON object';
  const list = value as Readonly<Record<string, unknown>>;
  const { values, dsnames, time, plugin, type } = list;
  if (typeof plugin !== 'string' || typeof type !== 'string')
    return 'a value list needs plugin and type';
  if (!Array.isArray(values) || !Array.isArray(dsnames) || values.length !== dsnames.length)
    return `${plugin}: as many dsnames as values are needed`;
  if (typeof time !== 'number' || !Number.isFinite(time)) return `${plugin}: time is not a number`;
  const tags: [string, string][] = [];
  for (const name of ['host', 'plugin_instance', 'type_instance']) {
    const tag = list[name];
    if (typeof tag === 'string' && tag !== '') tags.push([name, tag]);
  }
  const fields: [string, number | bigint | null][] = [];
  for (const [i, name] of dsnames.entries()) {
    // collectd writes null for a gauge that is not a number.
    const number = values[i] === null ? null : numberIn(values[i]);
    if (typeof name !== 'string' || number === undefined)
      return `${plugin}: value ${i + 1} is not a named number`;
    fields.push([name, number]);
  }
  return { measurement: `${plugin}_${type}`, tags, fields, time: time * 1000 };
}
