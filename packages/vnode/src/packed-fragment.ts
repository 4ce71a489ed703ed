/**
 * Packs fragments for sending between threads. The fragments of one cached plan have the same
 * `shape`, and differ only in tables, filter and time range. The part that they share is sent as
 * one string, which the engine deserializes once and caches. Cloning it as an object tree would
 * cost more than many short queries do.
 */
import { BoundedCache } from '@tdnode/common';
import { deserialize, serialize } from 'node:v8';
import type { Member } from '@tdnode/codec';
import type { Fragment, RunnableFragment, TimeRange } from '@tdnode/contracts';

/** The fragments of cached plans. */
type ShapedFragment = Member<Fragment, 'rows' | 'aggregate'>;

/**
 * A fragment as its serialized shared part, plus the fields that differ between fragments of one
 * shape.
 */
export interface PackedFragment extends Pick<Fragment, 'tables' | 'filter'>, TimeRange {
  /** One fragment of this shape as V8 serializes it, one character per byte. */
  readonly common: string;
}

/** Serialized fragments, by shape. */
const serialized = new WeakMap<object, string>();

/**
 * Returns the form of a fragment to send to another thread. Only fragments of cached plans are
 * packed.
 */
export function packFragment(fragment: RunnableFragment): RunnableFragment | PackedFragment {
  if (fragment.kind !== 'rows' && fragment.kind !== 'aggregate') return fragment;
  const { shape, tables, filter, scan } = fragment;
  if (shape === undefined) return fragment;
  let common = serialized.get(shape);
  if (common === undefined) {
    common = serialize(fragment).toString('latin1');
    serialized.set(shape, common);
  }
  return { common, tables, filter, from: scan.from, to: scan.to };
}

/** Capacity of the cache of deserialized fragments, which is cleared when it is full. */
const MAX_CACHED = 1024;
const deserialized = new BoundedCache<string, ShapedFragment>(MAX_CACHED);

/** The inverse of `packFragment`. */
export function unpackFragment(fragment: RunnableFragment | PackedFragment): RunnableFragment {
  if (!('common' in fragment)) return fragment;
  const { common, tables, filter, from, to } = fragment;
  let cached = deserialized.get(common);
  if (cached === undefined) {
    cached = deserialize(Buffer.from(common, 'latin1')) as ShapedFragment;
    deserialized.set(common, cached);
  }
  return { ...cached, tables, filter, scan: { ...cached.scan, from, to } };
}
