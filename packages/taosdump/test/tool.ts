/** The commands of taosdump, run in this process against one server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { startDnode } from '@tdnode/testcluster';
import { closeAfterFile, sql } from '@tdnode/testkit';
import {
  parseArguments,
  type DumpCommand,
  type RestoreCommand,
  type VerifyCommand,
} from '../src/arguments.ts';
import { runRestore } from '../src/in/run-restore.ts';
import { openCluster } from '../src/open-cluster.ts';
import { runDump } from '../src/out/run-dump.ts';
import { clusterSource } from '../src/source/dump-source.ts';
import { verify } from '../src/verify.ts';

/** Everything is closed after the file's last test. */
export async function startTool(settings = {}) {
  const dnode = await startDnode(settings);
  const root = mkdtempSync(path.join(tmpdir(), 'taosdump-'));
  const options = ['-h', '127.0.0.1', '-P', String(dnode.port), '-c', root, '-T', '1'];
  const parse = (...args: string[]) => parseArguments([...options, ...args]);
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const output = { print, warn: print };
  const client = await openCluster((parse('d') as DumpCommand).connection, print);
  closeAfterFile(async () => {
    await client.close();
    rmSync(root, { recursive: true });
  });
  return {
    dnode,
    run: async (...statements: string[]): Promise<void> => {
      for (const text of statements) await sql(dnode, text);
    },
    /** Returns the dump's folder. */
    dump: async (...args: string[]): Promise<string> => {
      const folder = mkdtempSync(path.join(root, 'dump-'));
      const command = parse('-o', folder, ...args) as DumpCommand;
      // The options may name another user.
      const own = await openCluster(command.connection, print);
      await runDump(clusterSource(own), command, print).finally(() => own.close());
      return folder;
    },
    /** Restores, or verifies or checks if the options say so. */
    read: async (folder: string, ...args: string[]) => {
      const command = parse('-i', folder, ...args) as RestoreCommand | VerifyCommand;
      lines.length = 0;
      const outcome = await (command.kind === 'verify' || command.kind === 'check'
        ? verify(command, command.kind === 'verify' ? client : undefined, output)
        : runRestore(client, command as RestoreCommand, output));
      return { ...outcome, printed: lines.join('\n') };
    },
  };
}
