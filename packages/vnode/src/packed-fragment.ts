/**
 * Packs fragments for sending between threads. The fragments of one cached plan have the same
 * `shape`, and differ only in tables, filter and time range. The part that they share is sent as
 * one string, which the engine deserializes once and caches, and the rest as a flat list. Cloning
 * an object tree would cost more than many short queries do.
 */
import { BoundedCache } from '@tdnode/common';
import { deserialize, serialize } from 'node:v8';
import type { Member } from '@tdnode/codec';
import type { Condition, Fragment, Operand, RunnableFragment, Test } from '@tdnode/contracts';

/** The fragments of cached plans. */
type ShapedFragment = Member<Fragment, 'rows' | 'aggregate'>;

/**
 * A filter in prefix order. A junction is its form and the number of its parts. A test is its form,
 * its operand and its values. Rarer conditions stay objects.
 */
type FlatFilter = (number | bigint | string | Condition)[];
const Form = { and: 0, or: 1, range: 2, text: 3 } as const;
/** A longer text stays an object. */
const MAX_TEXT_BYTES = 256;

/** `common` is one fragment of the shape as V8 serializes it, one character per byte. */
export type PackedFragment = [common: string, uid: number, from: number, to: number, ...FlatFilter];
const FILTER_AT = 4;

/** Serialized fragments, by shape. */
const serialized = new WeakMap<object, string>();
/**
 * Caches the fragment that was packed last, because the same one is usually sent to its other
 * vgroups next.
 */
let last: { readonly fragment: ShapedFragment; readonly packed: PackedFragment } | undefined;

/**
 * Returns the form of a fragment to send to another thread. Only fragments of cached plans are
 * packed.
 */
export function packFragment(fragment: RunnableFragment): RunnableFragment | PackedFragment {
  if (fragment.kind !== 'rows' && fragment.kind !== 'aggregate') return fragment;
  const { shape, tables, filter, scan } = fragment;
  if (shape === undefined) return fragment;
  if (last?.fragment === fragment) return last.packed;
  let common = serialized.get(shape);
  if (common === undefined) {
    common = serialize({ ...fragment, filter: undefined }).toString('latin1');
    serialized.set(shape, common);
  }
  const uid = tables.kind === 'one' ? tables.uid : tables.stableUid;
  const packed: PackedFragment = [common, uid, scan.from, scan.to];
  if (filter !== undefined) flatten(filter, packed);
  last = { fragment, packed };
  return packed;
}

/** An operand is a tag's id, or the complement of a column's index. */
function flatten(condition: Condition, flat: FlatFilter): void {
  if (condition.kind === 'and' || condition.kind === 'or') {
    flat.push(Form[condition.kind], condition.parts.length);
    for (const part of condition.parts) flatten(part, flat);
  } else if (condition.kind !== 'test' || condition.operand.source === 'tbname')
    flat.push(condition);
  else {
    const { operand, test } = condition;
    const code = operand.source === 'tag' ? operand.colId : ~operand.index;
    if (test.kind === 'range' && !test.negated) flat.push(Form.range, code, test.low, test.high);
    else if (test.kind === 'text' && !test.negated && test.bytes.length <= MAX_TEXT_BYTES)
      flat.push(
        Form.text,
        code,
        Reflect.apply(String.fromCharCode, undefined, test.bytes) as string,
      );
    else flat.push(condition);
  }
}

const MAX_CACHED = 1024;
const deserialized = new BoundedCache<string, ShapedFragment>(MAX_CACHED);

/** The inverse of `packFragment`. */
export function unpackFragment(packed: RunnableFragment | PackedFragment): RunnableFragment {
  if (!Array.isArray(packed)) return packed;
  let cached = deserialized.get(packed[0]);
  if (cached === undefined) {
    cached = deserialize(Buffer.from(packed[0], 'latin1')) as ShapedFragment;
    deserialized.set(packed[0], cached);
  }
  return {
    ...cached,
    tables:
      cached.tables.kind === 'one'
        ? { kind: 'one', uid: packed[1] }
        : { kind: 'children', stableUid: packed[1] },
    filter: packed.length > FILTER_AT ? readCondition(packed, { at: FILTER_AT }) : undefined,
    scan: { columns: cached.scan.columns, from: packed[2], to: packed[3] },
  };
}

function readCondition(flat: FlatFilter, next: { at: number }): Condition {
  const form = flat[next.at++];
  if (typeof form === 'object') return form;
  const code = flat[next.at++] as number;
  if (form === Form.and || form === Form.or) {
    const parts: Condition[] = [];
    while (parts.length < code) parts.push(readCondition(flat, next));
    return { kind: form === Form.and ? 'and' : 'or', parts };
  }
  const operand: Operand =
    code < 0 ? { source: 'column', index: ~code } : { source: 'tag', colId: code };
  const value = flat[next.at++] as number | bigint | string;
  const test: Test =
    typeof value === 'string'
      ? { kind: 'text', bytes: bytesOf(value), negated: false }
      : { kind: 'range', low: value, high: flat[next.at++] as number | bigint, negated: false };
  return { kind: 'test', operand, test };
}

function bytesOf(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}
