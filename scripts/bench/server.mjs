// A server under measurement: its connections and its CPU use.
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { Pool } from 'undici';
import { DEFAULT_LOGIN, dialects } from './dialects.mjs';

const MS_A_TICK = 10;

/** Returns the CPU time of a process in ms, or undefined without a pid. */
function cpuOf(pid) {
  if (pid === undefined) return undefined;
  // After the command name, which may contain spaces, user and system time are fields 12 and 13.
  const numbers = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ');
  return (Number(numbers[11]) + Number(numbers[12])) * MS_A_TICK;
}

/** Finds the local process that listens on a port, through /proc. */
function findProcess(port) {
  const wanted = `:${port.toString(16).toUpperCase().padStart(4, '0')} `;
  const sockets = ['tcp', 'tcp6'].flatMap((table) =>
    readFileSync(`/proc/net/${table}`, 'utf8')
      .split('\n')
      .filter((line) => line.includes(wanted) && line.includes(' 0A '))
      .map((line) => `socket:[${line.trim().split(/\s+/u)[9]}]`),
  );
  return readdirSync('/proc').find((pid) => {
    if (!/^\d+$/u.test(pid)) return false;
    try {
      return readdirSync(`/proc/${pid}/fd`).some((fd) =>
        sockets.includes(readlinkSync(`/proc/${pid}/fd/${fd}`)),
      );
    } catch {
      return false; // the process exited, or belongs to another user
    }
  });
}

/** A server's address, credentials and protocol adapter, and its benchmark database. */
export class Server {
  /**
   * `word` is an argument such as `taos=http://localhost:6041`, with credentials before the host
   * unless they are the default.
   */
  constructor(word, { db, connections }) {
    const at = word.indexOf('=');
    const kind = word.slice(0, at);
    if (!Object.hasOwn(dialects, kind))
      throw new Error(`${word}: wanted ${Object.keys(dialects).join('=, ')}= and an address`);
    this.kind = kind;
    this.db = db;
    this.dialect = dialects[kind](db);
    const url = new URL(word.slice(at + 1));
    const login = url.username === '' ? DEFAULT_LOGIN : `${url.username}:${url.password}`;
    this.name = kind === 'taos' ? url.host : `${kind} ${url.host}`;
    this.host = url.host;
    this.headers = { authorization: `Basic ${btoa(login)}` };
    this.pool = new Pool(url.origin, { connections });
    this.pid = findProcess(Number(url.port));
  }

  /** CPU time so far, ms; undefined when the server runs elsewhere. */
  get cpuMs() {
    return cpuOf(this.pid);
  }

  /** Sends one request and returns the row count of its response. */
  async send(request) {
    return this.dialect.rowsOf(await this.post(request));
  }

  /** Runs a statement without a database, and returns its row count. */
  sql(body) {
    return this.send({ path: '/rest/sql', body });
  }

  /** The rows of a statement in SQL dialect 3 and UTC, with times as numbers. */
  rows(sql) {
    return this.#rows(sql, '?dialect=3&tz=UTC');
  }

  /** This server as an engine whose `rows` takes SQL dialect 2, the only one of TDengine 2 and TDnode 0.1. */
  async inDialect2() {
    const parameters = (await this.hasDialect3()) ? '?dialect=2&tz=UTC' : '';
    const { name, pid } = this;
    return {
      name,
      get cpuMs() {
        return cpuOf(pid);
      },
      rows: (sql) => this.#rows(sql, parameters),
    };
  }

  async #rows(sql, parameters) {
    const path = `/rest/sqlt/${this.db}${parameters}`;
    const text = await this.post({ path, body: sql });
    const { status, data } = JSON.parse(text);
    if (status !== 'succ') throw new Error(`${this.name}: ${text} for ${sql.slice(0, 1000)}`);
    return data;
  }

  /** Replaces the database by an empty one. */
  async recreate(options = '') {
    await this.sql(`drop database if exists ${this.db}`);
    await this.sql(`create database ${this.db} keep 36500 ${options}`);
  }

  /** Replaces the database by what the SQL statements create, and flushes it, so that queries read data files. */
  async refill(statements) {
    await this.recreate();
    for (const statement of statements) await this.rows(statement);
    await this.rows(`flush database ${this.db}`);
  }

  /**
   * Whether the server has SQL dialect 3, in which a literal `\t` is one character. TDengine 2 and
   * TDnode 0.1 do not.
   */
  async hasDialect3() {
    if (this.kind !== 'taos') return false;
    const answer = await this.#request({
      path: '/rest/sql?dialect=3',
      body: `select length('\\t')`,
    });
    const text = await answer.body.text();
    return answer.statusCode === 200 && JSON.parse(text).data?.[0]?.[0] === 1;
  }

  /** Sends one request and returns its response's text. Throws unless it succeeds. */
  async post(request) {
    const answer = await this.#request(request);
    const text = await answer.body.text();
    if (answer.statusCode >= 300) throw new Error(`${this.name}: ${answer.statusCode} ${text}`);
    return text;
  }

  #request({ path, body, headers = {} }) {
    return this.pool.request({
      method: 'POST',
      path,
      body,
      headers: { ...this.headers, ...headers },
    });
  }

  close() {
    return this.pool.close();
  }
}
