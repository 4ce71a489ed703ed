// A taosd that a benchmark starts itself.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Server } from './server.mjs';

export const DB = 'bench';

/** The server of the build in `root`, with its files in `home`. `settings` are further lines of taos.cfg. */
export class OwnServer {
  constructor(root, home, port, settings = '') {
    this.root = path.resolve(root);
    this.port = port;
    mkdirSync(home);
    const own = `fqdn localhost\nserverPort ${port}\ndataDir ${home}/data\nlogDir ${home}/log\nmonitor 0\n`;
    writeFileSync(path.join(home, 'taos.cfg'), own + settings);
    this.home = home;
    this.start();
  }

  start() {
    const taosd = path.join(this.root, 'packages/taosd/bin/taosd');
    this.process = spawn(taosd, ['-c', this.home], { stdio: ['ignore', 'ignore', 'inherit'] });
    this.exited = once(this.process, 'exit');
  }

  async connect() {
    for (let attempt = 1; ; attempt++) {
      this.server = new Server(`taos=http://localhost:${this.port + 11}`, { db: DB });
      try {
        return await this.sql('show databases');
      } catch (error) {
        await this.server.close();
        if (attempt === 100) throw error;
        await pause(300);
      }
    }
  }

  sql(body) {
    return this.server.send({ path: '/rest/sql', body });
  }

  async stop(signal = 'SIGTERM') {
    this.process.kill(signal);
    await this.exited;
  }
}

/** The CPU time of all threads of some `OwnServer`s. `Server.cpuMs` counts in steps of 10 ms. */
export function cpuMs(dnodes) {
  let ns = 0;
  for (const { process } of dnodes) {
    const tasks = `/proc/${process.pid}/task`;
    for (const task of readdirSync(tasks))
      ns += Number.parseInt(readFileSync(`${tasks}/${task}/schedstat`, 'latin1'), 10);
  }
  return ns / 1e6;
}
