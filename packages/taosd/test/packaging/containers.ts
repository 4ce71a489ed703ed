/** Containers of an image, each on a test host of its own (scripts/netlab) with its own files, processes and name. */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { until } from '@tdnode/testkit';
import { copyLogs } from '../logs.ts';
import { checkout, copyTree, enter, type Image } from './build.ts';

const netlab = path.join(checkout, 'scripts/netlab');

/** A compose service or a pod. */
export interface ContainerSpec {
  /** The names that all containers resolve to it; the last is its host name. */
  readonly names: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** `source:target[:ro]`. A source that is no absolute path is a named volume, which outlives its container. */
  readonly volumes: readonly string[];
  readonly command?: readonly string[] | undefined;
}

export interface Executed {
  readonly status: number;
  readonly output: string;
}

function childrenOf({ pid }: ChildProcess): string {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
}

/** Before it becomes the `unshare` that forks the container, the process has other children. */
function isUnshare({ pid }: ChildProcess): boolean {
  return readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith('unshare\0--mount');
}

/** The containers of one network, by index. */
export class Containers {
  readonly #image: Image;
  readonly #specs: readonly ContainerSpec[];
  readonly #folder: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #hosts: string;
  readonly #running = new Map<number, ChildProcess>();
  /** What all containers have printed. */
  output = '';

  constructor(image: Image, specs: readonly ContainerSpec[], below: string) {
    this.#image = image;
    this.#specs = specs;
    this.#folder = mkdtempSync(path.join(below, 'run-'));
    this.#env = { ...process.env, LAB: `${path.basename(this.#folder).slice(4)}${process.pid}` };
    const made = execFileSync(netlab, ['up', String(specs.length)], { env: this.#env });
    const addresses = made.toString().match(/[\d.]{7,}/gu)!;
    const lines = specs.map(({ names }, index) => `${addresses[index]} ${names.join(' ')}\n`);
    this.#hosts = `127.0.0.1 localhost\n${lines.join('')}`;
  }

  /** Creates the container from the image and starts it. */
  async start(index: number): Promise<void> {
    const { user, workdir, entrypoint, command: defaultCommand } = this.#image;
    const { names, volumes, command = defaultCommand } = this.#specs[index]!;
    const folder = mkdtempSync(path.join(this.#folder, 'container-'));
    copyTree(path.join(this.#image.folder, 'layer'), path.join(folder, 'layer'));
    writeFileSync(path.join(folder, 'layer/etc/hosts'), this.#hosts);
    writeFileSync(path.join(folder, 'layer/etc/resolv.conf'), '');
    const isolated = ['unshare', '--mount', '--pid', '--fork', '--kill-child', enter, folder];
    const mounts = volumes.map((volume) => this.#mount(volume));
    const place = [checkout, user, workdir, names.at(-1)!, ...mounts];
    const program = [...this.#variables(index), ...entrypoint, ...command];
    const words = ['exec', `hadoop${index + 1}`, ...isolated, ...place, '--', ...program];
    const child = spawn(netlab, words, { env: this.#env, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [child.stdout, child.stderr])
      stream
        .setEncoding('utf8')
        .on('data', (chunk: string) => (this.output += `${names.at(-1)}: ${chunk}`));
    this.#running.set(index, child);
    await until(() => child.exitCode !== null || (isUnshare(child) && childrenOf(child) !== ''));
  }

  /** Sends a signal to the container's first process; resolves with its exit status. */
  async stop(index: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const child = this.#running.get(index)!;
    if (child.exitCode === null && child.signalCode === null) {
      process.kill(this.#firstProcess(index), signal);
      await once(child, 'exit');
    }
    this.#running.delete(index);
    return child.exitCode;
  }

  /** Like `docker exec`. */
  exec(index: number, command: readonly string[]): Promise<Executed> {
    const [uid, gid] = this.#image.user.split(':');
    const target = ['--target', String(this.#firstProcess(index)), '-S', uid!, '-G', gid!];
    const spaces = ['--mount', '--uts', '--net', '--pid', '--root', '--wd'];
    const words = [...target, ...spaces, 'env', '-i', ...this.#variables(index), ...command];
    return new Promise((resolve) => {
      execFile('nsenter', words, (error, stdout, stderr) => {
        resolve({ status: error === null ? 0 : Number(error.code ?? -1), output: stdout + stderr });
      });
    });
  }

  async dispose(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((index) => this.stop(index, 'SIGKILL')));
    copyLogs(this.#folder, 'containers');
    execFileSync(netlab, ['down'], { env: this.#env });
  }

  #variables(index: number): string[] {
    const all = { HOME: '/var/lib/taos', ...this.#image.env, ...this.#specs[index]!.env };
    return Object.entries(all).map(([name, value]) => `${name}=${value}`);
  }

  #mount(volume: string): string {
    if (path.isAbsolute(volume)) return volume;
    const source = path.join(this.#folder, volume.split(':')[0]!);
    const [uid, gid] = this.#image.user.split(':').map(Number);
    mkdirSync(source, { recursive: true });
    chownSync(source, uid!, gid!);
    return path.join(this.#folder, volume);
  }

  #firstProcess(index: number): number {
    const first = Number(childrenOf(this.#running.get(index)!));
    if (!(first > 0)) throw new Error(`container ${index} has no process: ${this.output}`);
    return first;
  }
}
