/** The command line: `taosd [-c dir|file] [-C] [-V]`, as 2.1.2 takes it, and `--check`, `--repair`, `--take-over`, `--reset-root-password`. */
import type { ProbeKind } from './probe.ts';

/** What the command line asks for. */
export type Command =
  | {
      readonly kind: 'run' | 'dump' | 'check' | 'repair' | 'resetRootPassword';
      readonly configPath: string;
      readonly isExplicit: boolean;
    }
  | {
      readonly kind: 'takeOver';
      readonly configPath: string;
      readonly isExplicit: boolean;
      /** Dnodes that are gone for good. */
      readonly gone: string;
      readonly isConfirmed: boolean;
    }
  | {
      readonly kind: 'probe';
      readonly configPath: string;
      readonly isExplicit: boolean;
      readonly state: ProbeKind;
    }
  | { readonly kind: 'version' }
  | { readonly kind: 'help' }
  | { readonly kind: 'wrong'; readonly text: string };

const DEFAULT_CONFIG = '/etc/taos';

/** What `-h` and a wrong option print. */
export const usage = `usage: taosd [-c <folder or file>] [-C] [-V] [--check | --repair | --take-over <dnode> | --reset-root-password]
  -c  configuration folder or file (default ${DEFAULT_CONFIG})
  -C  print the configuration and exit
  -V  print the version and exit
  --probe healthy|ready
            exit with status 0 if the server is up (healthy) or accepts statements (ready), else 1
  --check   verify all files in dataDir, report damage and exit
  --take-over <dnode>[,<dnode>] [--yes]
            continue without a permanently lost dnode; --yes skips the confirmation
            (docs/operations/cluster.md)
  --repair  repair damaged files, report what is lost and exit (docs/recovery.md)
  --reset-root-password
            read a new password for root from standard input; the next start sets it and
            drops root's tokens (docs/operations/security.md)
`;

/** Parses the words behind the program's name. */
export function parseArguments(words: readonly string[]): Command {
  let configPath = DEFAULT_CONFIG;
  let isExplicit = false;
  let kind: 'run' | 'dump' | 'check' | 'repair' | 'resetRootPassword' = 'run';
  let gone: string | undefined;
  let state: ProbeKind | undefined;
  let isConfirmed = false;
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!;
    if (word === '-V' || word === '--version') return { kind: 'version' };
    if (word === '-h' || word === '--help') return { kind: 'help' };
    if (word === '-C' || word === '--check' || word === '--repair') {
      kind = word === '-C' ? 'dump' : word === '--check' ? 'check' : 'repair';
      continue;
    }
    if (word === '--probe') {
      const value = words[++i];
      if (value !== 'healthy' && value !== 'ready')
        return {
          kind: 'wrong',
          text: `option --probe takes healthy or ready, not ${value ?? 'nothing'}`,
        };
      state = value;
      continue;
    }
    if (word === '--reset-root-password') {
      kind = 'resetRootPassword';
      continue;
    }
    if (word === '--yes') {
      isConfirmed = true;
      continue;
    }
    if (word === '--take-over') {
      gone = words[++i];
      if (gone === undefined)
        return {
          kind: 'wrong',
          text: 'option --take-over needs the name of the lost dnode',
        };
      continue;
    }
    if (!word.startsWith('-c')) return { kind: 'wrong', text: `unknown option ${word}` };
    const value = word.length > 2 ? word.slice(2) : words[++i];
    if (value === undefined) return { kind: 'wrong', text: 'option -c needs a folder or a file' };
    configPath = value;
    isExplicit = true;
  }
  if (state !== undefined) return { kind: 'probe', configPath, isExplicit, state };
  if (gone !== undefined) return { kind: 'takeOver', configPath, isExplicit, gone, isConfirmed };
  return { kind, configPath, isExplicit };
}
