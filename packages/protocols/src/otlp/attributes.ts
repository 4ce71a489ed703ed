/**
 * The attributes of resources, scopes and data points as tags. Different sets of attributes give
 * different tags. Pure.
 */
import { LABELS_MAX } from '../add-point.ts';
import { BadRequestError } from '../failure.ts';
import { lengthOf, listOf, membersOf, type Members } from './json-values.ts';

/** Tags by name. */
export type Tags = ReadonlyMap<string, string>;

const MAX_DEPTH = 32;
/**
 * Far more attributes than can be stored. The limit bounds the memory used before they are refused.
 */
const MAX_ATTRIBUTES = 65_536;

/** A name as Prometheus allows it: ASCII characters other than letters, digits, `_` and `:` become `_`. */
export function plainName(name: string): string {
  return name.replaceAll(/[^\w:\u0080-\u{10ffff}]/gu, '_');
}

/**
 * The attributes of an object. Values whose names become equal are joined with `;` in the order of
 * their keys, as OpenTelemetry specifies.
 */
export function tagsOf(of: unknown, prefix = ''): Map<string, string> {
  const count = lengthOf(of, 'attributes');
  if (count > MAX_ATTRIBUTES)
    throw new BadRequestError(
      `a list has ${count} attributes, and a series may have ${LABELS_MAX}`,
    );
  const byKey = new Map<string, string>();
  for (const { key, value } of listOf(of, 'attributes')) {
    const text = textOf(membersOf(value));
    if (text !== '' && typeof key === 'string') byKey.set(key, text);
  }
  const tags = new Map<string, string>();
  for (const key of [...byKey.keys()].sort()) {
    const name = prefix + plainName(key);
    tags.set(name, tags.has(name) ? `${tags.get(name)};${byKey.get(key)}` : byKey.get(key)!);
  }
  return tags;
}

/** The tags of an instrumentation scope, named as in OpenTelemetry's Prometheus exporter. */
export function scopeTags(scope: Members): Tags {
  const tags = tagsOf(scope, 'otel_scope_');
  const own = ['name', 'version'].flatMap((member) => {
    const value = scope[member];
    return typeof value === 'string' && value !== ''
      ? [[`otel_scope_${member}`, value] as const]
      : [];
  });
  return withTags(tags, new Map(own));
}

/**
 * `outer` and `inner` together. An outer tag that an inner one of another value would hide becomes
 * `exported_<name>`.
 */
export function withTags(outer: Tags, inner: Tags): Tags {
  // Too many to store; they are not copied for every point.
  if (inner.size === 0 || outer.size > LABELS_MAX) return outer;
  const tags = new Map([...outer, ...inner]);
  for (const [name, value] of inner) {
    const hidden = outer.get(name);
    if (hidden === undefined || hidden === value) continue;
    let free = name;
    while (tags.has(free)) free = `exported_${free}`;
    tags.set(free, hidden);
  }
  return tags;
}

/** Arrays and maps become JSON. */
function textOf(value: Members): string {
  const { stringValue, bytesValue, boolValue, intValue, doubleValue } = value;
  const scalar = stringValue ?? bytesValue ?? boolValue ?? intValue ?? doubleValue;
  if (typeof scalar === 'string' || typeof scalar === 'number' || typeof scalar === 'boolean')
    return String(scalar);
  return value['arrayValue'] === undefined && value['kvlistValue'] === undefined
    ? ''
    : jsonOf(value, 0);
}

function jsonOf(value: Members, depth: number): string {
  if (depth > MAX_DEPTH)
    throw new BadRequestError(`an attribute is nested more than ${MAX_DEPTH} deep`);
  const { arrayValue, kvlistValue, stringValue, bytesValue } = value;
  if (arrayValue !== undefined)
    return `[${Array.from(listOf(arrayValue, 'values'), (item) => jsonOf(item, depth + 1)).join()}]`;
  if (kvlistValue !== undefined) {
    const members = Array.from(
      listOf(kvlistValue, 'values'),
      (one) => `${JSON.stringify(one['key'] ?? '')}:${jsonOf(membersOf(one['value']), depth + 1)}`,
    );
    return `{${members.sort().join()}}`;
  }
  const text = stringValue ?? bytesValue;
  return text === undefined ? textOf(value) || 'null' : JSON.stringify(text);
}
