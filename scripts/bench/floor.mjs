// node floor.mjs PORT: a server that does only what every request needs. It reads the body with
// node:http, passes it to a thread and back, and responds with an empty result.
import { createServer } from 'node:http';
import { Worker, parentPort } from 'node:worker_threads';

const RESULT = '{"status":"succ","data":[],"rows":0}';

if (parentPort === null) {
  const pending = [];
  const thread = new Worker(import.meta.filename);
  thread.on('message', () => pending.shift().end(RESULT));
  const server = createServer((request, response) => {
    let sql = '';
    request.on('data', (chunk) => (sql += chunk));
    request.on('end', () => {
      pending.push(response);
      thread.postMessage(sql);
    });
  });
  server.listen(Number(process.argv[2]), '127.0.0.1', () => process.send('listening'));
} else parentPort.on('message', (sql) => parentPort.postMessage(sql.length));
