/**
 * Fragments on their way between threads. What those of one shape have in common travels as one string, which the engine has read
 * before: as a tree of objects it costs both threads more than many a short query does.
 */
import { deserialize, serialize } from 'node:v8';
import type { Member } from '@tdnode/codec';
import type { Fragment, RunnableFragment, TimeRange } from '@tdnode/contracts';

/** The fragments of cached plans. */
type ShapedFragment = Member<Fragment, 'rows' | 'aggregate'>;

/** The parts in which fragments of one shape differ. */
export interface PackedFragment extends Pick<Fragment, 'tables' | 'filter'>, TimeRange {
  /** One of the fragments as V8 serializes it, a character per byte. */
  readonly common: string;
}

/** By shape. */
const written = new WeakMap<object, string>();

/** What is sent in place of a fragment to a thread that unpacks it. */
export function packFragment(fragment: RunnableFragment): RunnableFragment | PackedFragment {
  if (fragment.kind !== 'rows' && fragment.kind !== 'aggregate') return fragment;
  const { shape, tables, filter, scan } = fragment;
  if (shape === undefined) return fragment;
  let common = written.get(shape);
  if (common === undefined) {
    common = serialize(fragment).toString('latin1');
    written.set(shape, common);
  }
  return { common, tables, filter, from: scan.from, to: scan.to };
}

/** Strings that are remembered; beyond, all are forgotten. */
const MOST_READ = 1024;
const read = new Map<string, ShapedFragment>();

/** The fragment that was packed, or `fragment` itself. */
export function unpackFragment(fragment: RunnableFragment | PackedFragment): RunnableFragment {
  if (!('common' in fragment)) return fragment;
  const { common, tables, filter, from, to } = fragment;
  let known = read.get(common);
  if (known === undefined) {
    if (read.size === MOST_READ) read.clear();
    known = deserialize(Buffer.from(common, 'latin1')) as ShapedFragment;
    read.set(common, known);
  }
  return { ...known, tables, filter, scan: { ...known.scan, from, to } };
}
