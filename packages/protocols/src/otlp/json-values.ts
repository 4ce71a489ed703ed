/** Accessors for parsed JSON of unknown shape. A value of the wrong type is treated as empty. */
import { RepeatedMessages } from './decode.ts';

/** The members of an object. */
export type Members = Readonly<Record<string, unknown>>;

/** Returns an object's members, or none for any other value. */
export function membersOf(value: unknown): Members {
  return typeof value === 'object' && value !== null ? (value as Members) : {};
}

/** Returns an array's items, or none for any other value. */
export function arrayOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as unknown[]) : [];
}

/** The objects in the list `name` of an object: an array, or the messages that `decode.ts` reads on demand. */
export function* listOf(of: unknown, name: string): Generator<Members> {
  const list = membersOf(of)[name];
  if (typeof list !== 'object' || list === null || !(Symbol.iterator in list)) return;
  for (const item of list as Iterable<unknown>) yield membersOf(item);
}

/** The number of items in such a list. */
export function lengthOf(of: unknown, name: string): number {
  const list = membersOf(of)[name];
  return list instanceof RepeatedMessages ? list.length : arrayOf(list).length;
}
