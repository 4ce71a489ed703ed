/** Recognizes the files of TDengine 2.x's taosdump, whose strings have escapes that other scripts do not. */
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import path from 'node:path';

/** `dbs.sql`; `power.tables.0.sql` from thread 0; `power.tables.0-1.sql` with that thread's next tables. */
const DUMP_FILE = /^(?:dbs|.+\.tables\.\d+(?:-\d+)?)\.sql$/;
/** Later versions name their files differently, but always end with a number. */
const NUMBERED_FILE = /\.\d+(?:-\d+)?\.sql$/;
const FIRST_LINE_BYTES = 256;

/** What follows `#!` at the top of a directory's `dbs.sql`: the charset, or a version. Undefined if the directory is not a dump. */
export function dumpSignature(directory: string): string | undefined {
  const file = path.join(directory, 'dbs.sql');
  if (!existsSync(file)) return undefined;
  const head = Buffer.alloc(FIRST_LINE_BYTES);
  const descriptor = openSync(file, 'r');
  try {
    const text = head.toString('latin1', 0, readSync(descriptor, head));
    return (/^#!charset:\s*(\S+)/m.exec(text) ?? /^#!([^/\s]\S*|)\s/.exec(text))?.[1];
  } finally {
    closeSync(descriptor);
  }
}

/** Undefined for other scripts. `encoding` is set if the dump was taken under a Chinese locale that is not UTF-8. */
export function dumpFile(file: string): { readonly encoding: string | undefined } | undefined {
  const name = path.basename(file);
  if (!DUMP_FILE.test(name) && !NUMBERED_FILE.test(name)) return undefined;
  const signature = dumpSignature(path.dirname(file));
  if (signature === undefined && !DUMP_FILE.test(name)) return undefined;
  return {
    encoding: /^(?:gbk|gb2312|gb18030|cp936|big5)$/i.test(signature ?? '') ? signature : undefined,
  };
}
