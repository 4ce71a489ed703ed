/** The examples of a page under docs: statements, each with the result that the comment below it shows. */
import { readFileSync } from 'node:fs';
import path from 'node:path';

export interface Example {
  readonly sql: string;
  /** Where it is sent: `/rest/sql`, unless a line `-- POST <url>` precedes it. */
  readonly url: string;
  /** Lines of the comment below it. */
  readonly answer: string[];
  /** The comment begins with `-- after a few seconds:`. */
  isDelayed: boolean;
}

const FOLDER = path.resolve(import.meta.dirname, '../../../docs');
const DEFAULT_URL = '/rest/sql';
const RFC_3339 = /(\d{4}-\d\d-\d\d)T([\d:.]+)(?:Z|[+-]\d\d:\d\d)/g;

/** Returns a row as a guide shows it: with the local times that the shell prints in every dialect. */
export function guideRow(row: unknown): string {
  return JSON.stringify(row).replaceAll(RFC_3339, '$1 $2');
}

/** Statements end with a semicolon at the end of a line. */
export function readExamples(page: string): Example[] {
  const text = readFileSync(path.join(FOLDER, page), 'utf8');
  const examples: Example[] = [];
  for (const [, block] of text.matchAll(/```sql\n([\s\S]*?)```/g)) {
    let [statement, url] = ['', DEFAULT_URL];
    for (const line of block!.trimEnd().split('\n')) {
      if (line.startsWith('-- POST ')) url = line.slice('-- POST '.length);
      else if (line === '-- after a few seconds:') examples.at(-1)!.isDelayed = true;
      else if (line.startsWith('-- ')) examples.at(-1)!.answer.push(line.slice(3));
      else if (!line.endsWith(';')) statement += `${line} `;
      else {
        const sql = (statement + line).trim().slice(0, -1);
        examples.push({ sql, url, answer: [], isDelayed: false });
        [statement, url] = ['', DEFAULT_URL];
      }
    }
  }
  return examples;
}
