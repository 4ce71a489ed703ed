/**
 * A production-like cluster: taosd is installed by scripts/install.sh and run by each host's
 * systemd. Tests inject host-level events such as `systemctl stop`, an empty disk or a wrong clock.
 */
import { until, type SqlResponse } from '@tdnode/testkit';
import { expect } from 'vitest';
import { Machines } from './lab-machine.ts';
import type { LoadResult } from './lab.ts';
import { threadSettings } from '../thread-settings.ts';

const CLIENT = 'node packages/taosd/test/hosts/lab-client.mjs';
const SECRET = 'of-this-test';

/** Hosts `hadoop1`, `hadoop2`, …; the first founds the cluster. */
export class ServiceHosts {
  readonly #machines: Machines;
  #names: readonly string[] = [];

  constructor(name: string) {
    this.#machines = new Machines(name, 'systemd');
  }

  /** Boots the hosts, installs taosd on each and forms a cluster. */
  async start(size: number, settings: Readonly<Record<string, string | number>>): Promise<void> {
    await this.#machines.start(size);
    this.#names = Array.from({ length: size }, (_, i) => `hadoop${i + 1}`);
    const parameters = { ...threadSettings(settings), ...settings };
    const lines = Object.entries(parameters).map(([name, value]) => `${name} ${value}`);
    for (const host of this.#names) {
      const hosts = this.#names.map((name, i) => `192.168.169.${131 + i} ${name}\n`).join('');
      this.run(host, `printf '${hosts.replaceAll('\n', '\\n')}' >>/etc/hosts`);
      this.run(host, 'scripts/install.sh -y --first-ep hadoop1:6030');
      const all = [`clusterSecret ${SECRET}`, 'monitor 0', ...lines];
      this.configure(host, all);
      this.run(host, 'systemctl start taosd');
      if (host !== 'hadoop1') this.sql('hadoop1', `create dnode '${host}:6030'`);
    }
    await this.untilReady();
  }

  /** Sets lines of a host's taos.cfg, for its next start. */
  configure(host: string, lines: readonly string[]): void {
    this.#machines.configure(host, '/etc/taos/taos.cfg', lines);
  }

  /** Runs a bash command that must succeed and returns its output. */
  run(host: string, line: string): string {
    const { status, output } = this.#machines.run(host, line);
    expect(status, `${host}: ${line}\n${output}`).toBe(0);
    return output;
  }

  /** Sends a statement to a host's taosd and returns the response, or an error if there is none. */
  send(host: string, text: string): SqlResponse {
    // Tests poll with this, and curl starts much faster than Node.js.
    const curl = `curl -sS -m 20 --noproxy '*' -u root:taosdata --data-binary @- http://${host}:6041/rest/sql`;
    const { status, output } = this.#machines.run(host, `${curl} <<'END'\n${text}\nEND`);
    if (status !== 0) return { status: 'error', code: -1, desc: output };
    return JSON.parse(output) as SqlResponse;
  }

  /** Runs a statement that must succeed and returns its rows. */
  sql(host: string, text: string): readonly (readonly unknown[])[] {
    const answer = this.send(host, text);
    expect(answer.status, `${text}: ${answer.desc}`).toBe('succ');
    return answer.data ?? [];
  }

  /** Repeats a statement until its rows satisfy `isExpected`. Errors are retried. */
  async untilRows(
    host: string,
    text: string,
    isExpected: (rows: readonly (readonly unknown[])[]) => boolean,
  ): Promise<void> {
    await until(() => {
      const answer = this.send(host, text);
      const message = `${host}: ${text}: ${JSON.stringify(answer)}`;
      expect(answer.data !== undefined && isExpected(answer.data), message).toBe(true);
    });
  }

  /** Waits until `host` reports all dnodes as ready. */
  untilReady(host = 'hadoop1'): Promise<void> {
    const { length } = this.#names;
    return this.untilRows(
      host,
      'show dnodes',
      (rows) => rows.filter((row) => row[4] === 'ready').length === length,
    );
  }

  /**
   * Starts inserting single rows into `<table>0` to `<table>19` through the host's taosd. The
   * returned function stops the writer.
   */
  write(host: string, table: string): () => Promise<LoadResult> {
    const out = `/tmp/writer-${table}`;
    const pid = this.run(host, `setsid ${CLIENT} write ${table} >${out} 2>&1 & echo $!`).trim();
    return async () => {
      this.run(host, `kill ${pid}`);
      await until(() => this.run(host, `cat ${out}`) !== '');
      return JSON.parse(this.run(host, `cat ${out}`)) as LoadResult;
    };
  }

  /** Simulates a replaced disk: kills taosd and empties its data folder. */
  wipe(host: string): void {
    this.run(
      host,
      'systemctl kill --signal=KILL taosd; systemctl stop taosd; rm -rf /var/lib/taos/*',
    );
  }

  dispose(): Promise<void> {
    return this.#machines.dispose();
  }
}
