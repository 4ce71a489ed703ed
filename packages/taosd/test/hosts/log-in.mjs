// Logs in as root over REST, WebSocket and PostgreSQL's protocol, and prints the responses as JSON.
import { once } from 'node:events';
import pg from 'pg';

const [host, password] = process.argv.slice(2);

async function rest() {
  const headers = { authorization: `Basic ${btoa(`root:${password}`)}` };
  const options = { method: 'POST', headers, body: 'show users' };
  return (await fetch(`http://${host}:6041/rest/sql`, options)).text();
}

async function webSocket() {
  const socket = new WebSocket(`ws://${host}:6041/ws`);
  await once(socket, 'open');
  socket.send(JSON.stringify({ action: 'conn', args: { req_id: 1, user: 'root', password } }));
  const [{ data }] = await once(socket, 'message');
  socket.close();
  return data;
}

async function postgres() {
  const client = new pg.Client({ host, port: 6032, user: 'root', password, database: 'postgres' });
  try {
    await client.connect();
    return JSON.stringify((await client.query('show users')).rows);
  } catch (error) {
    return error.message;
  } finally {
    await client.end();
  }
}

const responses = { rest: await rest(), webSocket: await webSocket(), postgres: await postgres() };
process.stdout.write(JSON.stringify(responses));
