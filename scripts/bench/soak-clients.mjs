// The clients of soak.mjs. Each step leaves nothing behind that a server should keep.
import { once } from 'node:events';
import { gzipSync } from 'node:zlib';
import pg from 'pg';
import { WebSocket } from 'ws';
import { DB } from './own-server.mjs';

const LOGIN = { user: 'root', password: 'taosdata' };
const DEVICES = 500;
const ROWS_PER_INSERT = 1000;
const PASSING_TABLES = 50;

const times = (length, make) => Array.from({ length }, (_, i) => make(i));

/** A steady fleet of devices, beside tables, views, sessions and statements that come and go. */
export class SoakClients {
  written = 0;
  #serial = 0;
  #inserts = 0;
  #firstMs = Date.now() - 365 * 86_400_000;

  constructor(server) {
    this.server = server;
  }

  async createTables() {
    await this.server.rows('create table fleet (ts timestamp, v int) tags (site int)');
    await this.server.rows('create table passing (ts timestamp, v int) tags (name binary(20))');
    await this.server.rows(
      `create table ${times(DEVICES, (i) => `d${i} using fleet tags (${i % 50})`).join(' ')}`,
    );
    await this.server.rows('create table fixed (ts timestamp, v int)');
    await this.server.rows(`insert into fixed values ${this.#rows(0, 20_000)}`);
  }

  /** One unit of the load. */
  async round() {
    for (let i = 0; i < 20; i++) {
      await this.#insert();
      await this.server.rows(this.#newSelect());
    }
    await this.#childTables();
    await this.#schemaless();
    await this.#view();
    await this.#webSocketSession();
    await this.#postgresSession();
  }

  #rows(first, count) {
    return times(count, (i) => `(${this.#firstMs + (first + i) * 1000},${(i * 37) % 1009})`).join(
      '',
    );
  }

  async #insert() {
    const insert = this.#inserts++;
    const first = Math.floor(insert / DEVICES) * ROWS_PER_INSERT;
    await this.server.rows(
      `insert into d${insert % DEVICES} values ${this.#rows(first, ROWS_PER_INSERT)}`,
    );
    this.written += ROWS_PER_INSERT;
  }

  /** No two have the same shape, since the alias is part of it. */
  #newSelect() {
    const n = this.#serial++;
    const selects = [
      `select last(v) as c${n} from fleet where site = ${n % 50} group by tbname`,
      `select v + ${n} as c${n} from d${n % DEVICES} order by ts desc limit 100`,
      `select count(*) as c${n} from passing where name like 'p${n}%'`,
    ];
    return selects[n % selects.length];
  }

  async #childTables() {
    const names = times(PASSING_TABLES, () => `p${this.#serial++}`);
    const inserts = names.map((name) => `${name} using passing tags ('${name}') values (now, 1)`);
    await this.server.rows(`insert into ${inserts.join(' ')}`);
    await this.server.rows(`drop table ${names.join(', ')}`);
  }

  async #schemaless() {
    const name = `m${this.#serial++}`;
    const lines = times(PASSING_TABLES, (i) => `${name},host=${name}_${i} v=${i}`);
    const response = await fetch(`http://${this.server.host}/influxdb/v1/write?db=${DB}`, {
      method: 'POST',
      body: gzipSync(lines.join('\n')),
      headers: { ...this.server.headers, 'content-encoding': 'gzip' },
    });
    if (!response.ok) throw new Error(`line protocol: ${await response.text()}`);
    await this.server.rows(`drop stable ${name}`);
  }

  async #view() {
    const name = `v${this.#serial++}`;
    await this.server.rows(`create view ${name} as select v as ${name} from fixed`);
    await this.server.rows(`select max(${name}) from ${name}`);
    await this.server.rows(`drop view ${name}`);
  }

  /** Disconnects with an open result. */
  async #webSocketSession() {
    const socket = new WebSocket(`ws://${this.server.host}/ws`);
    await once(socket, 'open');
    const ask = async (action, args) => {
      socket.send(JSON.stringify({ action, args }));
      const response = JSON.parse((await once(socket, 'message'))[0]);
      if (response.code !== 0) throw new Error(`${action}: ${response.message}`);
      return response;
    };
    await ask('conn', { ...LOGIN, db: DB });
    const { id } = await ask('query', { sql: 'select * from fixed' });
    await ask('fetch', { id });
    socket.terminate();
  }

  /** Disconnects with a prepared statement and an open cursor. */
  async #postgresSession() {
    const client = new pg.Client(`${this.server.postgresUrl}/${DB}`);
    await client.connect();
    await client.query({ name: 'prepared', text: this.#newSelect() });
    await client.query(
      'begin; declare c cursor for select * from fixed order by v; fetch 10 from c',
    );
    await client.end();
  }
}
