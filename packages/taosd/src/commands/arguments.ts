/** The command line of `taosd`: -c, -C and -V as in TDengine 2.1.2, and the maintenance commands. */
import { parseCommandLine, type Program } from '@tdnode/cli';
import type { ProbeKind } from './probe.ts';

/** The options, for the parser and for `--help`. */
export const program = {
  name: 'taosd',
  options: {
    configPath: { flags: '-c <path>', help: 'configuration folder or file', default: '/etc/taos' },
    dump: { flags: '-C', help: 'print the configuration and exit' },
    checkConfig: {
      flags: '--check-config',
      help: 'print how each line of taos.cfg is understood, and exit with status 1 if one has an error',
    },
    version: { flags: '-V, --version', help: 'print the version and exit' },
    help: { flags: '-h, --help', help: 'print this help and exit' },
    probe: {
      section: 'Maintenance',
      flags: '--probe <state>',
      help: 'exit with status 0 if the server is up (healthy) or accepts statements (ready), else 1; states',
      choices: ['healthy', 'ready'],
    },
    writeClientConfig: {
      flags: '--write-client-config',
      help: "copy the clients' parameters to client.cfg, for users who may not read taos.cfg, and exit",
    },
    newCluster: {
      flags: '--new-cluster',
      help: 'start, and found a cluster in an empty dataDir despite signs of an earlier one (docs/operate/cluster.md)',
    },
    check: { flags: '--check', help: 'verify all files in dataDir, report damage and exit' },
    repair: {
      flags: '--repair',
      help: 'repair damaged files, report what is lost and exit (docs/operate/recovery.md)',
    },
    takeOver: {
      flags: '--take-over <dnodes>',
      help: 'continue without permanently lost dnodes, a comma-separated list (docs/operate/cluster.md)',
    },
    yes: { flags: '--yes', help: 'skip the confirmation of --take-over' },
    resetRootPassword: {
      flags: '--reset-root-password',
      help: "read a new password for root from standard input; the next start sets it and drops root's tokens (docs/operate/security.md)",
    },
  },
} as const satisfies Program;

/** The action that the command line selects. */
export type Command =
  | {
      readonly kind:
        | 'run'
        | 'newCluster'
        | 'dump'
        | 'checkConfig'
        | 'writeClientConfig'
        | 'check'
        | 'repair'
        | 'resetRootPassword';
      readonly configPath: string;
      readonly isExplicit: boolean;
    }
  | {
      readonly kind: 'takeOver';
      readonly configPath: string;
      readonly isExplicit: boolean;
      /** The permanently lost dnodes, comma-separated. */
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
  | { readonly kind: 'help' };

/** Parses the arguments that follow the program name. Throws UsageError. */
export function parseArguments(args: readonly string[]): Command {
  const given = parseCommandLine(program, args);
  const [asked] = given.inOrder('help', 'version');
  if (asked !== undefined) return { kind: asked };
  const config = { configPath: given.get('configPath'), isExplicit: given.has('configPath') };
  if (given.has('checkConfig')) return { kind: 'checkConfig', ...config };
  if (given.has('writeClientConfig')) return { kind: 'writeClientConfig', ...config };
  const state = given.get('probe');
  if (state !== undefined) return { kind: 'probe', ...config, state };
  const gone = given.get('takeOver');
  if (gone !== undefined)
    return { kind: 'takeOver', ...config, gone, isConfirmed: given.has('yes') };
  const start = given.has('newCluster') ? 'newCluster' : 'run';
  const kind = given.inOrder('dump', 'check', 'repair', 'resetRootPassword').at(-1) ?? start;
  return { kind, ...config };
}
