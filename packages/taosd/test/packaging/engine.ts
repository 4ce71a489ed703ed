/** The container engine of this machine: Docker if its daemon answers, or else Podman. */
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';

export const checkout = path.resolve(import.meta.dirname, '../../../..');

export const engine = ['docker', 'podman'].find(
  (program) => spawnSync(program, ['info'], { stdio: 'ignore' }).status === 0,
);

const OUTPUT_BYTES_MAX = 64 * 1024 ** 2;

export interface Executed {
  readonly status: number;
  readonly stdout: string;
  /** Standard output, followed by standard error. */
  readonly output: string;
}

/** Runs a command of the engine that may fail. */
export function tryEngine(...words: string[]): Promise<Executed> {
  return new Promise((resolve) => {
    execFile(engine!, words, { maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) => {
      const status = error === null ? 0 : Number(error.code ?? -1);
      resolve({ status, stdout, output: stdout + stderr });
    });
  });
}

/** Runs a command of the engine that must succeed, and returns its standard output. */
export async function runEngine(...words: string[]): Promise<string> {
  const { status, stdout, output } = await tryEngine(...words);
  if (status !== 0) throw new Error(`${engine} ${words.join(' ')}: ${output}`);
  return stdout.trim();
}

export interface Image {
  readonly name: string;
  readonly healthcheck: readonly string[];
}

/** Builds the image from the checkout, unless TDNODE_IMAGE names one that was built from it. */
export async function buildImage(): Promise<Image> {
  const built = process.env['TDNODE_IMAGE'];
  const name = built ?? 'tdnode-test';
  const dockerfile = path.join(checkout, 'docker/Dockerfile');
  // Podman's default format has no health check.
  const format = engine === 'podman' ? ['--format', 'docker'] : [];
  if (built === undefined)
    await runEngine('build', ...format, '-f', dockerfile, '-t', name, checkout);
  // The engines report an image's health check in different places, or not at all.
  const [, check] = /^HEALTHCHECK .*\n +CMD (.*)/mu.exec(readFileSync(dockerfile, 'utf8'))!;
  return { name, healthcheck: JSON.parse(check!) as string[] };
}
