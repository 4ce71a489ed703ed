/** The TypeScript examples of the manual. */
import { readFileSync } from 'node:fs';
import path from 'node:path';

/** The checkout. */
export const ROOT = path.resolve(import.meta.dirname, '../../../..');

/** The examples of a page, as one program. */
export function programOf(page: string): string {
  const blocks = readFileSync(path.join(ROOT, page), 'utf8').matchAll(/^```ts\n([^]*?)^```/gmu);
  return Array.from(blocks, ([, code]) => code).join('');
}

/** What such a program must print: the comments that begin a line. */
export function outputOf(program: string): string {
  return program.match(/(?<=^\/\/ ).*\n/gmu)!.join('');
}
