/** What collectd's write_http sends, as points: one stable a plugin and type, one column a value. Pure. */
import type { Point } from '../points/add-point.ts';

/** A point, or the reason why there is none. */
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
  const fields = dsnames.map((name, i): [string, number | null] => {
    const given: unknown = values[i];
    return [String(name), typeof given === 'number' ? given : null];
  });
  return { measurement: `${plugin}_${type}`, tags, fields, time: Math.round(time * 1000) };
}
