/** The names of the files in a vnode's folder `undo` (docs/internals/formats/undo.md). Pure. */
import type { SegmentEntry } from '@tdnode/tsdb';

/**
 * The parsed name of a file. For a link to a segment file, and for an extract or an alias that
 * stands in for one, `link` is the name of that link.
 */
export type UndoName = { readonly undoId: number; readonly name: string } & (
  | {
      readonly kind: 'frames' | 'receipt';
      readonly first: number;
      readonly last: number;
      readonly crc: number;
    }
  | { readonly kind: 'link' | 'extract' | 'alias'; readonly link: string; readonly crc: number }
  | { readonly kind: 'lost' }
);

/** Returns undefined for an unfinished or unknown file. */
export function parseName(name: string): UndoName | undefined {
  const [, stem, extension] = /^([\d-]+)\.(\w+)$/.exec(name) ?? [];
  const numbers = stem?.split('-') ?? [];
  // An unfinished extract of a partition before 1970 begins with a minus sign.
  if (numbers.includes('')) return undefined;
  const [undoId = 0, second = 0, third = 0, fourth = 0] = numbers.map(Number);
  const ofLink = { undoId, name, link: `${undoId}-${second}-${third}.seg` };
  switch (`${numbers.length} ${extension}`) {
    case '4 undo':
      return { kind: 'frames', undoId, name, first: second, last: third, crc: fourth };
    case '4 was':
      return { kind: 'receipt', undoId, name, first: second, last: third, crc: fourth };
    case '3 seg':
      return { kind: 'link', ...ofLink, crc: third };
    case '3 same':
      return { kind: 'alias', ...ofLink, crc: third };
    case '4 rows':
      return { kind: 'extract', ...ofLink, crc: fourth };
    case '3 none':
      return { kind: 'extract', ...ofLink, crc: 0 };
    case '1 lost':
      return { kind: 'lost', undoId, name };
    default:
      return undefined;
  }
}

/** The name of a statement's sealed file of frames. */
export function sealedName(
  undoId: number,
  { first, last, crc }: { readonly first: number; readonly last: number; readonly crc: number },
): string {
  return `${undoId}-${first}-${last}-${crc}.undo`;
}

/** The name of the empty file that proves that a sealed file has existed. */
export function receiptName(sealed: string): string {
  return sealed.replace('.undo', '.was');
}

/** Identifies a segment file, whatever names it has. */
export function segmentKey({ seq, info }: SegmentEntry): string {
  return `${seq}-${info.crc}`;
}

/** The `segmentKey` of a link. Any other file is its own key. */
export function contentKey(name: string): string {
  return /^\d+-(\d+-\d+)\.seg$/.exec(name)?.[1] ?? name;
}

/** The name of a statement's link to a segment file. */
export function linkName(undoId: number, entry: SegmentEntry): string {
  return `${undoId}-${segmentKey(entry)}.seg`;
}

/** The name of the extract that replaces a link. `crc` is undefined if it has no rows. */
export function extractName(link: string, crc: number | undefined): string {
  return link.replace('.seg', crc === undefined ? '.none' : `-${crc}.rows`);
}

/**
 * The name of the empty file that a snapshot sends in place of a link, if the snapshot already
 * includes the same segment file under another name.
 */
export function aliasName(link: string): string {
  return link.replace('.seg', '.same');
}

/** The name of the empty file that marks a statement as given up. */
export function lostName(undoId: number): string {
  return `${undoId}.lost`;
}
