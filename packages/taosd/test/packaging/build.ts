/**
 * Builds the image without a container engine: each instruction of the Dockerfile is replayed in an overlay over this machine's
 * files, with the checkout hidden. This machine and the Node.js that runs the tests stand in for the base image.
 */
import { execFile, execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { copyBuildContext, readDockerfile, type Instruction } from './dockerfile.ts';

export const checkout = path.resolve(import.meta.dirname, '../../../..');
export const enter = path.join(import.meta.dirname, 'enter.sh');

/** A stage of the Dockerfile; the last one is the image. */
export interface Image {
  readonly base: string;
  /** Its `layer` holds what differs from this machine's files. */
  readonly folder: string;
  readonly env: Record<string, string>;
  user: string;
  workdir: string;
  entrypoint: string[];
  command: string[];
  healthcheck: string[];
}

/** Copies with owners, modes and overlay whiteouts. */
export function copyTree(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  execFileSync('cp', ['-a', `${from}/.`, to]);
}

/**
 * Recreates the relevant parts of node:<n>-bookworm-slim: its users, node and npm in
 * /usr/local/bin, and no git.
 */
function baseImage(base: string, folder: string): Image {
  const layer = path.join(folder, 'layer');
  const put = (file: string, text: string): void => writeFileSync(path.join(layer, file), text);
  for (const name of ['etc', 'root', 'usr/bin', 'usr/local/bin'])
    mkdirSync(path.join(layer, name), { recursive: true });
  chmodSync(path.join(layer, 'root'), 0o755); // Node.js may be installed there
  put('etc/passwd', 'root:x:0:0:root:/root:/bin/bash\nnode:x:1000:1000::/home/node:/bin/bash\n');
  put('etc/group', 'root:x:0:\nnode:x:1000:\n');
  put('etc/shadow', 'root:*:::::::\nnode:!:::::::\n');
  put('etc/gshadow', 'root:*::\nnode:!::\n');
  for (const name of ['node', 'npm']) {
    const program = path.join(path.dirname(process.execPath), name);
    if (path.dirname(program) !== '/usr/local/bin')
      symlinkSync(program, path.join(layer, 'usr/local/bin', name));
  }
  if (existsSync('/usr/bin/git'))
    execFileSync('mknod', [path.join(layer, 'usr/bin/git'), 'c', '0', '0']); // a whiteout
  const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' };
  const commands = { entrypoint: [], command: [], healthcheck: [] };
  return { base, folder, env, user: '0:0', workdir: '/', ...commands };
}

/** What npm needs of this machine's environment to reach its registry. */
function registrySettings(): string[] {
  const needed = /^(HOME|NODE_EXTRA_CA_CERTS|SSL_CERT_\w+|\w+_proxy|npm_config_registry)$/iu;
  return Object.entries(process.env)
    .filter(([name]) => needed.test(name))
    .map(([name, value]) => `${name}=${value}`);
}

async function run({ folder, user, workdir, env }: Image, line: string): Promise<void> {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  // These are mounts of their own where this machine is a container.
  const names = ['/etc/hosts', '/etc/resolv.conf'].map((file) => `${file}:${file}:ro`);
  const words = [folder, checkout, user, workdir, '', ...names, '--', ...registrySettings()];
  const isolated = ['--mount', '--pid', '--fork', '--kill-child', enter];
  await promisify(execFile)('unshare', [...isolated, ...words, ...variables, 'sh', '-c', line]);
}

function copy(image: Image, text: string, context: string, stages: Map<string, Image>): void {
  const found = /^(?:--from=(?<stage>\w+) )?(?<source>\S+) (?<target>\S+)$/u.exec(text)?.groups;
  if (found === undefined) throw new Error(`unsupported: COPY ${text}`);
  const { stage, source, target } = found;
  const from = stage === undefined ? context : path.join(stages.get(stage)!.folder, 'layer');
  const to = path.join(image.folder, 'layer', path.resolve(image.workdir, target!));
  copyTree(path.join(from, source!), to);
}

function configure(image: Image, { name, text }: Instruction): void {
  const list = (): string[] => JSON.parse(text.slice(text.indexOf('['))) as string[];
  if (name === 'WORKDIR') image.workdir = text;
  else if (name === 'USER') image.user = text;
  else if (name === 'ENTRYPOINT') image.entrypoint = list();
  else if (name === 'CMD') image.command = list();
  else if (name === 'HEALTHCHECK') image.healthcheck = list();
  else if (name === 'ENV') {
    for (const [, key, value] of text.matchAll(/(\w+)=(\S+)/gu))
      image.env[key!] = value!.replaceAll(/\$(\w+)/gu, (_, old: string) => image.env[old] ?? '');
  } else if (!['EXPOSE', 'VOLUME', 'STOPSIGNAL'].includes(name))
    throw new Error(`unsupported: ${name} ${text}`);
}

/** Builds `dockerfile` from the checkout, below `folder`. */
export async function buildImage(dockerfile: string, folder: string): Promise<Image> {
  const context = path.join(folder, 'context');
  copyBuildContext(checkout, context);
  const stages = new Map<string, Image>();
  let image: Image | undefined;
  for (const instruction of readDockerfile(dockerfile)) {
    const { name, text } = instruction;
    if (name === 'FROM') {
      const [base, stage = 'final'] = text.split(' AS ');
      image = baseImage(base!, path.join(folder, stage));
      stages.set(stage, image);
    } else if (name === 'RUN') await run(image!, text);
    else if (name === 'COPY') copy(image!, text, context, stages);
    else configure(image!, instruction);
  }
  return image!;
}
