/** Replaces `net.connect`, `new net.Socket()` and listening servers with simulated sockets. No real port is opened. */
import { channel } from 'node:diagnostics_channel';
import http from 'node:http';
import net from 'node:net';
import { SimulatedSocket, socketError, type Wire } from './socket.ts';

const FIRST_EPHEMERAL_PORT = 40_000;
const LAST_PORT = 65_535;

/** The parameters of `connect` and `listen`: a port or options, then perhaps a host, and a listener. */
type Address = [number | { readonly port?: number | string }, ...unknown[]];

/** Makes all TCP connections of the process go over `wire`. */
export function simulateNetwork(wire: Wire): void {
  const { queue } = wire;
  const servers = new Map<number, net.Server>();
  const ports = new WeakMap<net.Server, number>();
  const accepted = channel('net.server.socket');
  const freePorts = ephemeralPorts(servers);

  function newClientSocket(): SimulatedSocket {
    const socket = new SimulatedSocket(wire, { local: freePorts.next().value, remote: 0 });
    return Object.assign(socket, { connect: (...address: Address) => dial(socket, address) });
  }

  function connect(...address: Address): SimulatedSocket {
    return dial(newClientSocket(), address);
  }

  function dial(near: SimulatedSocket, address: Address): SimulatedSocket {
    near.remotePort = portOf(address);
    listenOnce(near, 'connect', address);
    queue.after(wire.latencyMs(), () => {
      const server = servers.get(near.remotePort);
      if (near.destroyed) return;
      if (server === undefined) return void near.destroy(socketError('ECONNREFUSED'));
      const farPorts = { local: near.remotePort, remote: near.localPort };
      const far = new SimulatedSocket(
        wire,
        farPorts,
        Reflect.get(server, 'allowHalfOpen') === true,
      );
      near.join(Object.assign(far, { server }));
      server.emit('connection', far);
      accepted.publish({ socket: far });
      near.emit('connect');
    });
    return near;
  }

  function listen(this: net.Server, ...address: Address): net.Server {
    const port = portOf(address) || freePorts.next().value;
    listenOnce(this, 'listening', address);
    // An HTTP server would measure these two in real time.
    Object.assign(this, { headersTimeout: 0, requestTimeout: 0 });
    if (servers.has(port)) {
      queue.after(0, () => this.emit('error', socketError('EADDRINUSE')));
      return this;
    }
    servers.set(port, this);
    ports.set(this, port);
    queue.after(0, () => this.emit('listening'));
    return this;
  }

  function close(this: net.Server, done?: () => void): net.Server {
    if (isListening.call(this)) servers.delete(ports.get(this)!);
    queue.after(0, () => {
      this.emit('close');
      done?.();
    });
    return this;
  }

  function isListening(this: net.Server): boolean {
    return servers.get(ports.get(this) ?? 0) === this;
  }

  function addressOf(this: net.Server): net.AddressInfo {
    return { address: '127.0.0.1', family: 'IPv4', port: ports.get(this) ?? 0 };
  }

  replaceSocketClass(newClientSocket);
  Object.assign(net, { connect, createConnection: connect });
  Object.assign(net.Server.prototype, { listen, close, address: addressOf });
  Object.defineProperty(net.Server.prototype, 'listening', { get: isListening });
  closeInOrder('closeIdleConnections');
  closeInOrder('closeAllConnections');
}

/** Yields the ports on which no server listens, and begins again after the last. */
function* ephemeralPorts(servers: ReadonlyMap<number, net.Server>): Generator<number, never> {
  for (;;)
    for (let port = FIRST_EPHEMERAL_PORT; port <= LAST_PORT; port++)
      if (!servers.has(port)) yield port;
}

/** Node.js makes the sockets of its pipes with options, and those stay real. */
function replaceSocketClass(newSocket: () => SimulatedSocket): void {
  const Socket = new Proxy(net.Socket, {
    construct: (real, options, target): object =>
      options.length === 0 ? newSocket() : Reflect.construct(real, options, target),
  });
  Object.assign(net.Socket.prototype, { connect: refuseRealConnection });
  Object.assign(net, { Socket });
}

/** A real connection, as of `tls.connect`, would reach whatever has the port outside the simulation. */
function refuseRealConnection(): never {
  throw new Error('a simulated process cannot open a real connection');
}

/** An HTTP server lists its connections by real time. This makes it destroy them in the order of their ports. */
function closeInOrder(method: 'closeIdleConnections' | 'closeAllConnections'): void {
  const close = Reflect.get(http.Server.prototype, method);
  http.Server.prototype[method] = function (this: http.Server): void {
    const chosen: SimulatedSocket[] = [];
    SimulatedSocket.prototype.destroy = function (this: SimulatedSocket) {
      chosen.push(this);
      return this;
    };
    close.call(this);
    Reflect.deleteProperty(SimulatedSocket.prototype, 'destroy');
    for (const socket of chosen.sort((a, b) => a.remotePort - b.remotePort)) socket.destroy();
  };
}

function portOf([first]: Address): number {
  return Number(typeof first === 'object' ? first.port : first);
}

function listenOnce(emitter: NodeJS.EventEmitter, event: string, address: Address): void {
  const last = address.at(-1);
  if (typeof last === 'function') emitter.once(event, last as () => void);
}
