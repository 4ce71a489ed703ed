/** The file in which the build stores the manual's web site (packages/manual). */
import { existsSync, fstatSync, openSync, read } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';

/** The name of the file in `dist`. It holds a JSON array of `SiteFile`. */
export const MANUAL_FILE = 'manual.json';

/** A gzip-compressed file of a web site. */
export interface SiteFile {
  /** The URL path. */
  readonly path: string;
  readonly type: string;
  /** gzip, as base64. */
  readonly gzip: string;
}

/**
 * Returns a descriptor, or undefined if the folder has no manual. The descriptor takes no memory,
 * and still reads this release's manual after an upgrade has replaced the file.
 */
export function openManual(folder: string): number | undefined {
  const file = path.join(folder, MANUAL_FILE);
  return existsSync(file) ? openSync(file, 'r') : undefined;
}

/** Reads the whole site. Several threads may do so with one descriptor at the same time. */
export async function readManual(descriptor: number): Promise<SiteFile[]> {
  const bytes = Buffer.allocUnsafe(fstatSync(descriptor).size);
  for (let at = 0; at < bytes.length;) {
    const { bytesRead } = await promisify(read)(descriptor, bytes, at, bytes.length - at, at);
    if (bytesRead === 0) throw new Error(`${MANUAL_FILE} was truncated while it was read`);
    at += bytesRead;
  }
  return JSON.parse(bytes.toString('latin1')) as SiteFile[];
}
