/**
 * Fragments on their way between threads. What those of one shape have in common travels as one string, which the engine has read
 * before: as a tree of objects it costs both threads more than many a short query does.
 */
import { deserialize, serialize } from 'node:v8';

/** What such fragments of package query are, as far as this concerns it. */
interface ShapedFragment {
  readonly shape: object;
  readonly tables: unknown;
  readonly filter: unknown;
  readonly scan: { readonly from: number; readonly to: number };
  readonly lastSplit?: number | undefined;
}

interface PackedFragment {
  /** One of the fragments, as V8 writes it; byte by byte. */
  readonly common: string;
  readonly tables: unknown;
  readonly filter: unknown;
  readonly from: number;
  readonly to: number;
  readonly lastSplit?: number;
}

/** By shape. */
const written = new WeakMap<object, string>();

/** What is sent in place of a fragment to a thread that unpacks it. */
export function packFragment(fragment: object): object {
  if (!('shape' in fragment)) return fragment;
  const { shape, tables, filter, scan, lastSplit } = fragment as ShapedFragment;
  let common = written.get(shape);
  if (common === undefined) {
    common = serialize(fragment).toString('latin1');
    written.set(shape, common);
  }
  const packed: PackedFragment = { common, tables, filter, from: scan.from, to: scan.to };
  return lastSplit === undefined ? packed : { ...packed, lastSplit };
}

/** Strings that are remembered; beyond, all are forgotten. */
const MOST_READ = 1024;
const read = new Map<string, ShapedFragment>();

/** The fragment that was packed, or `fragment` itself. */
export function unpackFragment(fragment: object): object {
  if (!('common' in fragment)) return fragment;
  const { common, tables, filter, from, to, lastSplit } = fragment as PackedFragment;
  let known = read.get(common);
  if (known === undefined) {
    if (read.size === MOST_READ) read.clear();
    known = deserialize(Buffer.from(common, 'latin1')) as ShapedFragment;
    read.set(common, known);
  }
  return { ...known, tables, filter, lastSplit, scan: { ...known.scan, from, to } };
}
