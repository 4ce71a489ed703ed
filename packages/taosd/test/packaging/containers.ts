/** Containers of an image, in a network and with volumes of their own. */
import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { runEngine, tryEngine, type Executed, type Image } from './engine.ts';

/** A compose service or a pod. */
export interface ContainerSpec {
  /** The names that all containers resolve to it; the last is its host name. */
  readonly names: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** `source:target[:ro]`. A source that is no absolute path is a named volume, which outlives its container. */
  readonly volumes: readonly string[];
  readonly command?: readonly string[] | undefined;
}

/** The containers of one network, by index. */
export class Containers {
  readonly #image: Image;
  readonly #specs: readonly ContainerSpec[];
  /** Also the prefix of the containers' and volumes' names. */
  readonly #network = `tdnode-test-${randomUUID().slice(0, 8)}`;
  readonly #containers = new Set<string>();
  readonly #volumes = new Set<string>();

  private constructor(image: Image, specs: readonly ContainerSpec[]) {
    this.#image = image;
    this.#specs = specs;
  }

  static async create(image: Image, specs: readonly ContainerSpec[]): Promise<Containers> {
    const containers = new Containers(image, specs);
    await runEngine('network', 'create', containers.#network);
    return containers;
  }

  /** Creates the container from the image and starts it. */
  async start(index: number): Promise<void> {
    const { names, env, volumes, command = [] } = this.#specs[index]!;
    const container = this.#containerName(index);
    const options = [
      `--name=${container}`,
      `--hostname=${names.at(-1)}`,
      `--network=${this.#network}`,
      ...names.map((name) => `--network-alias=${name}`),
      ...Object.entries(env).map(([name, value]) => `--env=${name}=${value}`),
      ...volumes.map((volume) => `--volume=${this.#mount(volume)}`),
    ];
    await runEngine('create', ...options, this.#image.name, ...command);
    this.#containers.add(container);
    await runEngine('start', container);
  }

  /** Stops and removes the container; resolves with its exit status. */
  async remove(index: number): Promise<number> {
    const container = this.#containerName(index);
    await runEngine('stop', '-t', '90', container);
    const status = await runEngine('inspect', '--format', '{{.State.ExitCode}}', container);
    await runEngine('rm', '--volumes', container);
    this.#containers.delete(container);
    return Number(status);
  }

  /** Removes the data volume of a container that was removed. */
  async removeData(index: number): Promise<void> {
    const data = this.#specs[index]!.volumes.find((volume) => volume.endsWith(':/var/lib/taos'))!;
    await runEngine('volume', 'rm', this.#volumeName(data));
    this.#volumes.delete(this.#volumeName(data));
  }

  exec(index: number, command: readonly string[]): Promise<Executed> {
    return tryEngine('exec', this.#containerName(index), ...command);
  }

  /** What the container has written to standard output. */
  output(index: number): Promise<string> {
    return runEngine('logs', this.#containerName(index));
  }

  async dispose(): Promise<void> {
    for (const container of this.#containers)
      await runEngine('rm', '--force', '--volumes', container);
    for (const volume of this.#volumes) await runEngine('volume', 'rm', '--force', volume);
    await runEngine('network', 'rm', this.#network);
  }

  #containerName(index: number): string {
    return `${this.#network}-${index}`;
  }

  #volumeName(volume: string): string {
    return `${this.#network}-${volume.split(':')[0]}`;
  }

  #mount(volume: string): string {
    if (path.isAbsolute(volume)) return volume;
    this.#volumes.add(this.#volumeName(volume));
    return `${this.#network}-${volume}`;
  }
}
