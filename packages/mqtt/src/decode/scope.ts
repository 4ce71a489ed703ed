/** The values that the paths of a statement stand for, in one row. */
import { TABLE_NAME_MAX, cutText } from '@tdnode/common';
import { filterText, type TopicLevel } from '@tdnode/sql';
import { isContainer, scalarOf, valueAt } from './json.ts';
import { MessageError } from './row.ts';

/** Every row of a message may repeat a value of its envelope. */
const ENVELOPE_LENGTH_MAX = 1024;

/** The named topic levels, which hide fields of the same name, and the row's fields. */
export interface Scope {
  readonly levels: ReadonlyMap<string, string>;
  readonly fields: unknown;
  /** With `rows`: the object around the array, for the paths that the row lacks. */
  readonly envelope?: unknown;
}

/** The result of `templateParts`. */
export type Template = readonly string[];

/** A filter without the prefix of a shared subscription, which topics do not have. */
export function withoutShare(filter: readonly TopicLevel[]): readonly TopicLevel[] {
  return filter[0]?.filter === '$share' ? filter.slice(2) : filter;
}

/** The named levels of a topic. Throws MessageError if the topic does not match. */
export function levelsOf(topic: string, filter: readonly TopicLevel[]): Map<string, string> {
  const parts = topic.split('/');
  const levels = new Map<string, string>();
  let matches = parts.length === filter.length || filter.at(-1)?.filter === '#';
  filter.forEach(({ filter: level, name }, i) => {
    const value = level === '#' ? parts.slice(i).join('/') : parts[i];
    if (value === undefined || (level !== '#' && level !== '+' && level !== value)) matches = false;
    else if (name !== undefined) levels.set(name, value);
  });
  if (!matches) throw new MessageError(`the topic does not match ${filterText(filter)}`);
  return levels;
}

/** The value of a path, or undefined. Throws MessageError. */
export function lookUp({ levels, fields, envelope }: Scope, path: string): unknown {
  const own = levels.get(path) ?? valueAt(fields, path);
  if (own !== undefined) return own;
  const shared = valueAt(envelope, path);
  if (isContainer(shared) || (typeof shared === 'string' && shared.length > ENVELOPE_LENGTH_MAX))
    throw new MessageError(
      `field "${path}" is outside the rows, so it must be a single value of up to ${ENVELOPE_LENGTH_MAX} characters`,
    );
  return shared;
}

/** The value of a path that must have one. Throws MessageError. */
export function required(scope: Scope, path: string): string | number | bigint | boolean {
  const value = lookUp(scope, path);
  if (value !== undefined && value !== null) return scalarOf(value);
  throw new MessageError(`field "${path}" is ${value === null ? 'null' : 'missing'}`);
}

/** Fills in a template. Throws MessageError if that gives no name. */
export function nameFrom(template: Template, scope: Scope): string {
  if (template.length === 1) return template[0]!;
  const name = template.map((part, i) => (i % 2 === 0 ? part : required(scope, part))).join('');
  if (name !== '' && name.length <= TABLE_NAME_MAX && !/[\p{Cc}\p{Cs}]/u.test(name)) return name;
  throw new MessageError(
    `${JSON.stringify(cutText(name, 64))} cannot be a name: it is empty, too long or not printable`,
  );
}
