/**
 * Lab hosts (scripts/netlab) that behave as separate machines, so that software can be installed on
 * them as an administrator would.
 *
 * Besides a name and an address, each has its own processes and a private overlay over this
 * machine's files, which are discarded with it. Its init process is either idle (lab-init.sh) or a
 * real systemd.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { copyLogs } from '../logs.ts';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../../..');
const netlab = path.join(root, 'scripts/netlab');

const init = path.join(root, 'packages/taosd/test/hosts/lab-init.sh');

/** Whether overlays can be mounted here, which needs root. */
export function hasOverlays(): boolean {
  const dir = mkdtempSync(path.join(tmpdir(), 'tdnode-overlay-'));
  for (const name of ['changed', 'work', 'root']) mkdirSync(path.join(dir, name));
  const options = `lowerdir=/,upperdir=${dir}/changed,workdir=${dir}/work`;
  const mount = ['mount', '-t', 'overlay', 'overlay', '-o', options, `${dir}/root`];
  const { status } = spawnSync('unshare', ['--mount', ...mount]);
  rmSync(dir, { recursive: true, force: true });
  return status === 0;
}

/** Whether machines can run systemd, which needs cgroups. */
export function hasSystemd(): boolean {
  const mount = ['mount', '-t', 'cgroup2', 'cgroup2', '/mnt'];
  return (
    existsSync('/lib/systemd/systemd') && spawnSync('unshare', ['--mount', ...mount]).status === 0
  );
}

/** The reason printed when tests that need machines are skipped. */
export const NEEDS_MACHINES =
  'machines of a lab need root, iproute2, overlay mounts, systemd and control groups';

/** The result of a command on a machine. */
export interface CommandResult {
  readonly status: number | null;
  /** Both streams, as a terminal would show them. */
  readonly output: string;
}

/** A command that waits until systemd has finished booting. */
const BOOTED =
  'until systemctl is-active --quiet multi-user.target 2>/dev/null; do sleep 0.1; done';

/** Machines `hadoop1`, `hadoop2`, …. The caller must always call `dispose`. */
export class Machines {
  readonly #env: NodeJS.ProcessEnv;
  readonly #firstProcess: 'nothing' | 'systemd';
  #dir = '';
  readonly #first = new Map<string, ChildProcess>();

  constructor(name: string, firstProcess: 'nothing' | 'systemd' = 'nothing') {
    this.#env = { ...process.env, LAB: `${name}${process.pid}` };
    this.#firstProcess = firstProcess;
  }

  /** Boots `size` machines. */
  async start(size: number): Promise<void> {
    this.#dir = mkdtempSync(path.join(tmpdir(), 'tdnode-machines-'));
    this.#netlab('up', String(size));
    for (let i = 1; i <= size; i++) await this.#boot(`hadoop${i}`);
  }

  /** Runs a bash command on a machine, in this checkout, whose `var` starts out empty. */
  run(host: string, line: string): CommandResult {
    const enter = ['--target', String(this.#init(host)), '--mount', '--uts', '--net', '--pid'];
    const words = [...enter, '--cgroup', '--root', '--wd', 'bash', '-c'];
    // One pipe for both streams keeps their order.
    const script = `exec 2>&1; cd '${root}'; PATH=$PATH:$PWD/node_modules/.bin; ${line}`;
    const { status, stdout } = spawnSync('nsenter', [...words, script], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
      timeout: 120_000,
    });
    return { status, output: stdout };
  }

  /** Appends `lines` to a file, removing existing lines that begin with the same word. */
  configure(host: string, file: string, lines: readonly string[]): void {
    const before = this.run(host, `cat ${file}`);
    if (before.status !== 0) throw new Error(before.output);
    const names = new Set(lines.map((line) => line.split(/\s/u)[0]));
    const kept = before.output.split('\n').filter((line) => !names.has(line.split(/\s/u)[0]));
    const text = [...kept, ...lines, ''].join('\n');
    const written = this.run(host, `cat >${file} <<'END'\n${text}END`);
    if (written.status !== 0) throw new Error(written.output);
  }

  /** Ends all processes of all machines and removes their files, except the logs. */
  async dispose(): Promise<void> {
    const ended = [...this.#first].map(async ([host, first]) => {
      const exit = new Promise((resolve) => first.once('exit', resolve));
      for (const folder of ['/var/log/taos', `${root}/var`])
        copyLogs(`/proc/${this.#init(host)}/root${folder}`, host);
      process.kill(this.#init(host), 'SIGKILL'); // which kills every process in its namespace
      await exit;
    });
    await Promise.all(ended);
    this.#removeGroups();
    this.#netlab('down');
    rmSync(this.#dir, { recursive: true, force: true });
  }

  async #boot(host: string): Promise<void> {
    for (const name of ['changed/etc', 'work', 'checkout', 'checkout-work', 'root'])
      mkdirSync(this.#folder(host, name), { recursive: true });
    writeFileSync(this.#folder(host, 'changed/etc/hosts'), '127.0.0.1 localhost\n');
    writeFileSync(this.#folder(host, 'changed/etc/hostname'), `${host}\n`);
    const isolated = ['unshare', '--pid', '--fork', '--kill-child', init];
    const words = ['exec', host, ...isolated, this.#folder(host), root, this.#firstProcess];
    const first = spawn(netlab, words, { env: this.#env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#first.set(host, first);
    let stderrText = '';
    first.stderr.setEncoding('utf8').on('data', (chunk: string) => (stderrText += chunk));
    await new Promise<void>((resolve, reject) => {
      first.stdout.once('data', () => resolve());
      first.once('exit', () => reject(new Error(`${host} did not start: ${stderrText}`)));
    });
    if (this.#firstProcess === 'systemd') {
      const { status } = this.run(host, BOOTED);
      if (status !== 0) throw new Error(`${host} does not come up: ${stderrText}`);
    }
  }

  /** Returns the pid of a machine's init process, as seen from this machine. */
  #init(host: string): number {
    const parent = this.#first.get(host)?.pid;
    if (parent === undefined) throw new Error(`there is no machine ${host}`);
    return Number(readFileSync(`/proc/${parent}/task/${parent}/children`, 'utf8'));
  }

  /** Removes the cgroups, which outlive their processes. */
  #removeGroups(): void {
    if (this.#firstProcess !== 'systemd') return;
    const lines = `mount -t cgroup2 cgroup2 /mnt
find /mnt/${path.basename(this.#dir)}-* -depth -type d -exec rmdir {} +`;
    spawnSync('unshare', ['--mount', 'bash', '-c', lines], { stdio: 'inherit' });
  }

  #folder(host: string, ...rest: readonly string[]): string {
    return path.join(this.#dir, host, ...rest);
  }

  #netlab(...words: readonly string[]): void {
    const { status, stderr } = spawnSync(netlab, words, { env: this.#env, encoding: 'utf8' });
    if (status !== 0) throw new Error(`netlab ${words.join(' ')}: ${stderr}`);
  }
}
