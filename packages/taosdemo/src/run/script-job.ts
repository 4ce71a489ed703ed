import { TaosError } from '@tdnode/common';
import type { ScriptJob } from '../job.ts';
import { JobError } from '../job-error.ts';
import { readText } from '../read-file.ts';
import type { Run } from './run.ts';

/** `-s file`: runs and times the statements of a file in order. Throws at the first that fails. */
export async function runScriptJob(
  { file, database, encoding }: ScriptJob,
  run: Run,
): Promise<void> {
  const { transports, terminal, stop } = run;
  const transport = transports.get('taosc');
  const statements = statementsOf(readText(file, encoding));
  for (const { text, line } of statements) {
    if (stop.isRequested) return;
    const started = performance.now();
    try {
      const options = database === undefined ? { dnodeIndex: 0 } : { dnodeIndex: 0, db: database };
      const { rows } = await transport.query(text, options);
      for (const row of rows) terminal.line(row.map((value) => String(value ?? 'NULL')).join('\t'));
      const seconds = ((performance.now() - started) / 1000).toFixed(6);
      terminal.line(`${text} took ${seconds} second(s), ${rows.length} row(s)`);
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      throw new JobError(
        `${file}:${line}: ${error.message}${error.detail ? ` (${error.detail})` : ''}`,
      );
    }
  }
}

/**
 * Splits a script. A statement ends with a semicolon at the end of a line; lines starting with # or
 * -- between statements are comments.
 */
export function statementsOf(text: string): { readonly text: string; readonly line: number }[] {
  const statements: { text: string; line: number }[] = [];
  let open: { text: string; line: number } | undefined;
  for (const [i, raw] of text.split(text.includes('\n') ? /\r?\n/ : '\r').entries()) {
    const words = raw.trim();
    if (words === '' || (open === undefined && /^(#|--)/.test(words))) continue;
    open =
      open === undefined
        ? { text: words, line: i + 1 }
        : { ...open, text: `${open.text} ${words}` };
    if (!words.endsWith(';')) continue;
    statements.push({ ...open, text: open.text.replace(/(?<![\s;])[\s;]+$/, '') });
    open = undefined;
  }
  if (open !== undefined) statements.push(open);
  return statements;
}
