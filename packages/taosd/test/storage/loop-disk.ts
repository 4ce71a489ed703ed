/** A real file system whose power can be cut. It is mounted in a private namespace, which needs root. */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export type FileSystemType = 'ext4' | 'xfs';

/** XFS needs 300 MiB. The journal's files get a 256th, so they are reused within seconds. */
const DISK_BYTES = 320 * 1024 * 1024;

/** The shutdown request of ext4 and XFS, with the flag that writes neither cached data nor their log. */
const SHUT_DOWN = `import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", 2))`;

/** Whether this machine can provide such a disk. */
export function canCutPower(type: FileSystemType): boolean {
  const check = `test -e /dev/loop-control && command -v mkfs.${type} && command -v python3`;
  return spawnSync('unshare', ['-m', 'sh', '-c', check]).status === 0;
}

export class LoopDisk {
  readonly #mountPoint: string;
  readonly #image: string;
  /** Keeps the namespace until its input is closed. */
  readonly #holder: ChildProcess;

  /** The image is a file beside `mountPoint`. */
  static async create(mountPoint: string, type: FileSystemType): Promise<LoopDisk> {
    const holder = spawn('unshare', ['-m', 'sh', '-c', 'echo ready && exec cat']);
    await once(holder.stdout, 'data');
    return new LoopDisk(mountPoint, type, holder);
  }

  private constructor(mountPoint: string, type: FileSystemType, holder: ChildProcess) {
    this.#mountPoint = mountPoint;
    this.#image = `${mountPoint}.image`;
    this.#holder = holder;
    mkdirSync(mountPoint, { recursive: true });
    writeFileSync(this.#image, '');
    truncateSync(this.#image, DISK_BYTES);
    execFileSync(`mkfs.${type}`, ['-q', this.#image]);
    this.#mount();
  }

  /** Put before a command, this lets it see the disk. */
  get wrapper(): string[] {
    return ['nsenter', '-t', String(this.#holder.pid), '-m'];
  }

  /** The path by which the test reaches a file of the disk. */
  pathOf(name: string): string {
    return path.join(`/proc/${this.#holder.pid}/root`, this.#mountPoint, name);
  }

  /** Loses all that is not synced. Every later call to the disk fails. */
  cutPower(): void {
    // The request must never reach another file system.
    if (statSync(this.pathOf('.')).dev === statSync(this.#image).dev)
      throw new Error(`${this.#mountPoint} is not mounted`);
    this.#run('python3', '-c', SHUT_DOWN, this.#mountPoint);
  }

  /** No process may have a file of the disk open. */
  restorePower(): void {
    this.#run('umount', this.#mountPoint);
    this.#mount();
  }

  /** The disk goes when its last user has ended. */
  close(): void {
    this.#holder.stdin!.end();
  }

  #mount(): void {
    this.#run('mount', '-o', 'loop', this.#image, this.#mountPoint);
  }

  #run(...words: string[]): void {
    const [program, ...rest] = [...this.wrapper, ...words];
    execFileSync(program!, rest);
  }
}
