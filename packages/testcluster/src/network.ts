import { PortOffset } from '@tdnode/launch';
import type { Route } from '@tdnode/rpc';
import { Cable } from './cable.ts';
import type { LinkState } from './passage.ts';

/** The ports on which dnodes call each other. */
const OFFSETS = [PortOffset.rpc, PortOffset.replication];

/** The way from one host to one port of another. Hosts are named by their `serverPort`. */
interface Link {
  readonly from: number;
  readonly to: number;
  readonly cable: Cable;
}

/** The links between the hosts of one cluster. */
export class Network {
  readonly #hosts: number[] = [];
  readonly #links: Link[] = [];
  readonly #cuts = new Set<string>();
  readonly #unplugged = new Set<number>();
  /** Where the endpoints of all other programs lead, so that a dnode reaches only its own cluster. */
  #deadEnd: Cable | undefined;

  /** Connects a host to all earlier ones. */
  async add(host: number): Promise<void> {
    this.#deadEnd ??= await Cable.open();
    for (const other of this.#hosts)
      for (const offset of OFFSETS) {
        this.#links.push({ from: host, to: other, cable: await Cable.open(other + offset) });
        this.#links.push({ from: other, to: host, cable: await Cable.open(host + offset) });
      }
    this.#hosts.push(host);
    this.#apply();
  }

  /** Lets the hosts so far reach another program. */
  async addProgram(port: number): Promise<void> {
    for (const host of this.#hosts)
      this.#links.push({ from: host, to: port, cable: await Cable.open(port) });
    this.#apply();
  }

  routeFrom(host: number): Route {
    return (endPoint) => {
      const port = Number(endPoint.slice(endPoint.lastIndexOf(':') + 1));
      if (port === host) return endPoint;
      const link = this.#links.find(({ from, cable }) => from === host && cable.to === port);
      return `127.0.0.1:${(link?.cable ?? this.#deadEnd!).port}`;
    };
  }

  /** Cuts or restores both directions between two hosts. */
  setCut(a: number, b: number, isCut: boolean): void {
    for (const key of [`${a} ${b}`, `${b} ${a}`])
      if (isCut) this.#cuts.add(key);
      else this.#cuts.delete(key);
    this.#apply();
  }

  /** Silences, delays or restores the packets from one host to another, whichever of them has connected. */
  setLink(from: number, to: number, state: LinkState): void {
    for (const link of this.#links) {
      if (link.from === from && link.to === to) link.cable.out.state = state;
      if (link.from === to && link.to === from) link.cable.back.state = state;
    }
  }

  /** Cuts all links of a host, or restores those that `setCut` has left. */
  setUnplugged(host: number, isUnplugged: boolean): void {
    if (isUnplugged) this.#unplugged.add(host);
    else this.#unplugged.delete(host);
    this.#apply();
  }

  close(): void {
    for (const { cable } of this.#links) cable.close();
    this.#deadEnd?.close();
  }

  #apply(): void {
    for (const { from, to, cable } of this.#links) {
      const isUnplugged = this.#unplugged.has(from) || this.#unplugged.has(to);
      if (isUnplugged || this.#cuts.has(`${from} ${to}`)) cable.cut();
      else cable.restore();
    }
  }
}
