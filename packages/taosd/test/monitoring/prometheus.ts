/** Debian's Prometheus on a free loopback port, which takes its samples by remote write. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { isListening, reservePorts } from '@tdnode/launch';
import { until } from '@tdnode/testkit';
import { expect } from 'vitest';

/** One series of a result. */
export interface PromSample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** A running Prometheus. */
export interface Prometheus {
  readonly writeUrl: string;
  /** Evaluates an expression at one time. */
  query(promql: string, ms: number): Promise<PromSample[]>;
  stop(): Promise<void>;
}

interface QueryResponse {
  readonly data: {
    readonly result: readonly { metric: PromSample['labels']; value: [number, string] }[];
  };
}

export async function startPrometheus(): Promise<Prometheus> {
  const ports = await reservePorts();
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-prometheus-'));
  writeFileSync(path.join(folder, 'prometheus.yml'), 'scrape_configs: []\n');
  const flags = [
    '--config.file=prometheus.yml',
    '--storage.tsdb.path=data',
    `--web.listen-address=127.0.0.1:${ports.port}`,
    '--web.enable-remote-write-receiver',
  ];
  const child = spawn('prometheus', flags, { cwd: folder, stdio: 'ignore' });
  const exited = once(child, 'exit');
  const url = `http://127.0.0.1:${ports.port}`;
  await until(async () => {
    if (child.exitCode !== null) throw new Error(`prometheus exited with ${child.exitCode}`);
    return (await isListening(ports.port)) && (await fetch(`${url}/-/ready`)).ok;
  });
  return {
    writeUrl: `${url}/api/v1/write`,
    async query(query, ms) {
      const parameters = new URLSearchParams({ query, time: String(ms / 1000) });
      const response = await fetch(`${url}/api/v1/query?${parameters}`);
      expect(response.status, query).toBe(200);
      const { data } = (await response.json()) as QueryResponse;
      return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
    },
    async stop() {
      child.kill('SIGKILL');
      await exited;
      ports.release();
      rmSync(folder, { recursive: true });
    },
  };
}
