// Forwards one TCP port of this machine to another, as a network link that ends with this process.
//
//   node scripts/relay.mjs <port to listen on> <port to connect to>
import { connect, createServer } from 'node:net';

const ports = process.argv.slice(2).map(Number);
if (
  ports.length !== 2 ||
  !ports.every((port) => Number.isInteger(port) && port > 0 && port < 65_536)
) {
  console.error('usage: node scripts/relay.mjs <port to listen on> <port to connect to>');
  process.exit(2);
}

createServer((client) => {
  const server = connect(ports[1], '127.0.0.1');
  client.pipe(server).pipe(client);
  // Each side learns of the other's failure as a broken connection.
  client.on('error', () => server.destroy());
  server.on('error', () => client.destroy());
}).listen(ports[0], '127.0.0.1');
