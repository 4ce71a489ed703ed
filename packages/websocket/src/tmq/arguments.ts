/** Checked arguments of subscription requests. Each reader throws TaosError 512 with the name and the value. Pure. */
import { invalidOperation, type TaosError } from '@tdnode/common';
import type { Members } from '../messages.ts';

/** One vgroup of one topic. */
export interface Partition {
  readonly topic: string;
  readonly vgId: number;
}

/** The error for an argument or option that is not what `expected` describes. */
export function invalidArgument(name: string, value: unknown, expected: string): TaosError {
  const shown = value === undefined ? 'missing' : JSON.stringify(value);
  return invalidOperation('invalid consumer argument', `${name} is ${shown}: must be ${expected}`);
}

/** Whether a JSON value is an object, and not an array or null. */
export function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** A required integer. */
export function integerOf(args: Members, name: string): number {
  const value = args[name];
  if (typeof value === 'number' && Number.isInteger(value)) return value;
  throw invalidArgument(name, value, 'an integer');
}

/** An integer, or undefined if it is missing or null. */
export function optionalIntegerOf(args: Members, name: string): number | undefined {
  return args[name] === undefined || args[name] === null ? undefined : integerOf(args, name);
}

/** The required `topic`. */
export function topicOf({ topic }: Members): string {
  if (typeof topic === 'string') return topic;
  throw invalidArgument('topic', topic, 'the name of a topic');
}

/** The required `topic` and `vgroup_id`. */
export function partitionOf(args: Members): Partition {
  return { topic: topicOf(args), vgId: integerOf(args, 'vgroup_id') };
}

/** The list `topic_vgroup_ids`. Go sends an empty list as null. */
export function partitionsOf({ topic_vgroup_ids: list }: Members): Partition[] {
  if (list === null) return [];
  if (Array.isArray(list) && list.every(isObject)) return list.map(partitionOf);
  throw invalidArgument('topic_vgroup_ids', list, 'a list of objects with topic and vgroup_id');
}
