/**
 * Translates positions in bundles to positions in the sources. A map is read for one stack, and only
 * its lines are indexed: Node's `SourceMap` would allocate an array for each token of a bundle.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { release } from './release.ts';
import { sharedLaunch } from './thread-entry.ts';

/** The used fields of a source map (ECMA-426). */
interface SourceMap {
  readonly sources: readonly string[];
  readonly mappings: string;
  /** The `builtAt` of the release that it belongs to. */
  readonly x_built_at: string;
}

interface IndexedMap {
  readonly sources: readonly string[];
  /** For each line of the bundle, its segments and the numbers that they build on. */
  readonly lines: readonly { readonly segments: string; readonly start: Int32Array }[];
}

/** What follows the folder in a frame: the bundle's file, the line and the column. */
const POSITION = /^([\w/-]+\.cjs):(\d+):(\d+)/u;

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
/** The value of each digit, by its character code; -1 for the comma between segments. */
const DIGITS = Int8Array.from({ length: 128 }, (_, code) =>
  BASE64.indexOf(String.fromCharCode(code)),
);
/** A digit has five bits of a number, the lowest first, and a sixth if another digit follows. */
const DIGIT_BITS = 5;
const CONTINUES = 1 << DIGIT_BITS;
/** The numbers of a segment. Each is stored as its difference from that of the previous segment. */
const Field = { column: 0, source: 1, sourceLine: 2, sourceColumn: 3, name: 4 } as const;

/** Rewrites the frames that lie in the bundles in `folder`. Those without a valid map stay. */
export function withSourcePositions(stack: string, folder = sharedLaunch()?.folder): string {
  if (folder === undefined) return stack;
  const prefix = folder + path.sep;
  const maps = new Map<string, IndexedMap | undefined>();
  const [head, ...parts] = stack.split(prefix);
  const rewritten = parts.map((part) => {
    const [position = '', file, line, column] = POSITION.exec(part) ?? [];
    if (file === undefined) return prefix + part;
    const map = maps.getOrInsertComputed(file, () => readMap(`${prefix}${file}.map.gz`));
    const source = map && sourcePosition(map, Number(line) - 1, Number(column) - 1);
    return source === undefined ? prefix + part : source + part.slice(position.length);
  });
  return [head, ...rewritten].join('');
}

function readMap(file: string): IndexedMap | undefined {
  try {
    const map = JSON.parse(gunzipSync(readFileSync(file)).toString()) as SourceMap;
    // An upgrade replaces the files while the old release still runs.
    return map.x_built_at === release.builtAt ? indexLines(map) : undefined;
  } catch {
    // Libraries have no map, and a bug must be logged even if the disk fails.
    return undefined;
  }
}

function indexLines({ sources, mappings }: SourceMap): IndexedMap {
  const fields = new Int32Array(Field.name + 1);
  const lines = mappings.split(';').map((segments) => {
    fields[Field.column] = 0; // only this number starts anew in each line
    const start = fields.slice();
    addSegments(segments, fields);
    return { segments, start };
  });
  return { sources, lines };
}

/** Returns `file:line:column` of the last segment that starts at or before a 0-based position. */
function sourcePosition(map: IndexedMap, line: number, column: number): string | undefined {
  const own = map.lines[line];
  if (own === undefined) return undefined;
  const fields = own.start.slice();
  let found: string | undefined;
  for (const segment of own.segments.split(',')) {
    addSegments(segment, fields);
    if (segment === '' || fields[Field.column]! > column) break;
    const file = map.sources[fields[Field.source]!];
    found = `${file}:${fields[Field.sourceLine]! + 1}:${fields[Field.sourceColumn]! + 1}`;
  }
  return found;
}

/** Adds the numbers of segments to `fields`. */
function addSegments(segments: string, fields: Int32Array): void {
  let field = 0;
  let bits = 0;
  let shift = 0;
  for (let at = 0; at < segments.length; at++) {
    const digit = DIGITS[segments.charCodeAt(at)]!;
    if (digit < 0) {
      field = 0;
      continue;
    }
    bits |= (digit & ~CONTINUES) << shift;
    shift += DIGIT_BITS;
    if (digit >= CONTINUES) continue;
    const isNegative = (bits & 1) === 1;
    fields[field++]! += isNegative ? -(bits >>> 1) : bits >>> 1;
    bits = 0;
    shift = 0;
  }
}
