/** A real MQTT broker on loopback, with `mosquitto_pub` as the device. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import path from 'node:path';
import { reservePorts } from '@tdnode/launch';
import { until } from '@tdnode/testkit';
import { onTestFinished } from 'vitest';

export const hasMosquitto = ['mosquitto', 'mosquitto_pub'].every(
  (program) => spawnSync(program, ['--help']).error === undefined,
);

export class Mosquitto {
  readonly dir = mkdtempSync(path.join(tmpdir(), 'tdnode-mqtt-'));
  /** Open to anonymous clients. The next nine ports are free for other listeners. */
  readonly port: number;
  #process: ChildProcess | undefined;

  constructor(port: number) {
    this.port = port;
  }

  get url(): string {
    return `mqtt://127.0.0.1:${this.port}`;
  }

  /** `settings` are further lines of mosquitto.conf. Sessions are saved only by SIGTERM. */
  async start(settings: readonly string[] = []): Promise<void> {
    const lines = [
      'per_listener_settings true',
      `user ${userInfo().username}`,
      'persistence true',
      'max_queued_messages 1000000',
      `listener ${this.port} 127.0.0.1`,
      'allow_anonymous true',
      ...settings,
    ];
    writeFileSync(path.join(this.dir, 'mosquitto.conf'), `${lines.join('\n')}\n`);
    const child = spawn('mosquitto', ['-c', 'mosquitto.conf'], { cwd: this.dir });
    this.#process = child;
    let output = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (output += text));
    await until(() => {
      if (child.exitCode !== null) throw new Error(`mosquitto has ended: ${output}`);
      return output.includes(' running');
    });
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (this.#process?.kill(signal) === true) await once(this.#process, 'exit');
  }

  /** Publishes one payload or a list of one-line payloads, with QoS 1. */
  async publish(
    topic: string,
    payload: string | Buffer | string[],
    ...flags: string[]
  ): Promise<void> {
    const mode = Array.isArray(payload) ? '-l' : payload.length === 0 ? '-n' : '-s';
    const address = ['-h', '127.0.0.1', '-p', String(this.port)];
    const child = spawn('mosquitto_pub', [...address, '-q', '1', '-t', topic, mode, ...flags]);
    if (mode !== '-n')
      child.stdin.end(Array.isArray(payload) ? `${payload.join('\n')}\n` : payload);
    const [code] = await once(child, 'exit');
    if (code !== 0) throw new Error(`mosquitto_pub ended with ${code}`);
  }
}

/** A broker that is not started yet, and is removed when the current test finishes. */
export async function newMosquitto(): Promise<Mosquitto> {
  const ports = await reservePorts();
  const broker = new Mosquitto(ports.port);
  onTestFinished(async () => {
    await broker.stop('SIGKILL');
    ports.release();
    rmSync(broker.dir, { recursive: true });
  });
  return broker;
}
