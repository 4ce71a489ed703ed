/** A page on disk is its arrays, one after the other. See docs/internals/formats/mnode.md. */
import { Page } from './page.ts';

/** The bytes of a row's vgroup, group and end. */
const INTEGER_BYTES = 12;

/** The length of a page on disk. */
export function encodedBytesOf({ rows, width, usedBytes }: Page): number {
  return rows * (8 * width + INTEGER_BYTES) + usedBytes;
}

/** Returns the bytes of a page, as views of its arrays. */
export function encodePage(page: Page): Uint8Array[] {
  const { numbers, vgIds, groups, ends, bytes } = page.usedColumns();
  return [numbers, vgIds, groups, ends, bytes].map(
    ({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength),
  );
}

/** Returns a page whose arrays are views of `buffer`. The caller has checked its checksum. */
export function decodePage(buffer: ArrayBuffer, width: number, rows: number): Page {
  const integersAt = 8 * width * rows;
  return Page.of(width, {
    numbers: new Float64Array(buffer, 0, width * rows),
    vgIds: new Int32Array(buffer, integersAt, rows),
    groups: new Int32Array(buffer, integersAt + 4 * rows, rows),
    ends: new Uint32Array(buffer, integersAt + 8 * rows, rows),
    bytes: new Uint8Array(buffer, integersAt + INTEGER_BYTES * rows),
  });
}
