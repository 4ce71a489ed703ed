// A real PostgreSQL that a benchmark or a test starts itself, from Debian's package postgresql-15.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

export const POSTGRES_BIN = process.env.POSTGRES_BIN ?? '/usr/lib/postgresql/15/bin';

/**
 * Starts a server on a loopback port, in UTC and with TDnode's default login. Resolves with a
 * function that stops and removes it.
 */
export async function startPostgres(port) {
  const home = mkdtempSync(path.join(tmpdir(), 'tdnode-postgres-'));
  const options = { cwd: home, stdio: ['ignore', 'ignore', 'pipe'] };
  if (process.getuid() === 0) {
    // PostgreSQL refuses to run as root.
    const [uid, gid] = ['-u', '-g'].map((flag) => Number(execFileSync('id', [flag, 'postgres'])));
    Object.assign(options, { uid, gid });
    chownSync(home, uid, gid);
  }
  writeFileSync(path.join(home, 'password'), 'taosdata');
  const init = '-D data -U root --pwfile password -A scram-sha-256 -E UTF8 --no-locale --no-sync';
  execFileSync(`${POSTGRES_BIN}/initdb`, init.split(' '), options);
  const settings = `-D data -h 127.0.0.1 -p ${port} -F --unix-socket-directories= --timezone=UTC --shared-buffers=256MB`;
  const server = spawn(`${POSTGRES_BIN}/postgres`, settings.split(' '), options);
  const exited = once(server, 'exit').then(() => rmSync(home, { recursive: true }));
  await new Promise((resolve, reject) => {
    let log = '';
    server.stderr.on('data', (part) => {
      log = log.slice(-2000) + part;
      if (log.includes('ready to accept connections')) resolve();
    });
    server.once('exit', () => reject(new Error(`PostgreSQL did not start: ${log}`)));
  });
  return () => {
    server.kill('SIGINT');
    return exited;
  };
}
