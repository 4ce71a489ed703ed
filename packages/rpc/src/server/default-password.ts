/** Decides who may log in with root's default password, on every port. */
import { lookup } from 'node:dns/promises';
import type { IncomingMessage } from 'node:http';
import { BlockList, isIP, type Socket } from 'node:net';
import {
  DEFAULT_PASSWORD,
  ErrorCode,
  ROOT_USER,
  TaosError,
  parseNetworks,
  splitEndPoint,
  type Clock,
} from '@tdnode/common';
import { hostOf, isForwarded, isLocalPeer } from './client-address.ts';
import { mayBeForeignPage } from './web-page.ts';

/** How long the addresses of the dnodes are used before their names are resolved again. */
const RESOLVED_MS = 10_000;
const CHANGE_IT = "change it on one of the cluster's hosts (alter user root pass 'a better one')";

/** An HTTP request, or the connection of another protocol. */
export type LoginSource =
  | Pick<IncomingMessage, 'socket' | 'method' | 'headers' | 'httpVersion'>
  | { readonly socket: Socket };

/** What the rule depends on. */
export interface DefaultPasswordOptions {
  /** The setting `defaultPasswordFrom`. */
  readonly networks: () => string;
  /** The `fqdn:port` of all dnodes. */
  readonly endPoints: () => readonly string[];
  readonly clock: Pick<Clock, 'monotonic'>;
}

/**
 * The password is right, but not accepted from this client. HTTP responds with 503, because senders
 * discard their data after a 4xx. The remedies are in the text, since many clients show nothing else.
 */
export class DefaultPasswordError extends TaosError {
  constructor(reason: string) {
    super(
      ErrorCode.RPC_AUTH_FAILURE,
      `Authentication failure: root has the default password, ${reason}`,
    );
  }
}

/** Whether these are the credentials that everyone knows. */
export function isDefaultLogin(user: string, password: string): boolean {
  return user === ROOT_USER && password === DEFAULT_PASSWORD;
}

interface Resolution {
  /** The names, joined. */
  readonly key: string;
  /** In monotonic ms. */
  readonly at: number;
  readonly addresses: Promise<BlockList>;
}

/** Accepts the default password from the cluster's hosts and the listed networks, but from no foreign page. */
export class DefaultPasswordRule {
  readonly #options: DefaultPasswordOptions;
  #listed = { text: '', networks: new BlockList() };
  #resolution: Resolution | undefined;

  constructor(options: DefaultPasswordOptions) {
    this.#options = options;
  }

  /** Returns undefined if the client is accepted at once. Otherwise it may reject with DefaultPasswordError. */
  admit(source: LoginSource): Promise<void> | undefined {
    const isHttp = 'headers' in source;
    if (isHttp && mayBeForeignPage(source, (name) => this.#hostNames().includes(name)))
      return Promise.reject(foreignPage());
    if (isHttp && isForwarded(source)) return this.#admitForwarded(source);
    if (isLocalPeer(source.socket) || this.#isListed(hostOf(source.socket))) return undefined;
    return this.#admitDnode(hostOf(source.socket));
  }

  /**
   * A client can forge the addresses in the header, unless the proxy adds the true one. So all must
   * be listed, and the cluster's hosts do not count: an operator must have opened the password.
   */
  async #admitForwarded({
    socket,
    headers,
  }: Pick<IncomingMessage, 'socket' | 'headers'>): Promise<void> {
    const proxy = hostOf(socket);
    const named = headers['x-forwarded-for'] ?? headers['x-real-ip'] ?? proxy;
    const clients = String(named)
      .split(',')
      .map((address) => address.trim());
    const unlisted = clients.find((address) => !this.#isListed(address));
    if (unlisted !== undefined) throw otherHost(`${unlisted} through a proxy`);
    if (!isLocalPeer(socket) && !this.#isListed(proxy)) await this.#admitDnode(proxy);
  }

  async #admitDnode(address: string): Promise<void> {
    if (!includes(await this.#dnodeAddresses(), address)) throw otherHost(address);
  }

  #isListed(address: string): boolean {
    const text = this.#options.networks();
    if (text !== this.#listed.text) {
      const networks = new BlockList();
      for (const { address: first, prefix, family } of parseNetworks(text) ?? [])
        networks.addSubnet(first, prefix, family);
      this.#listed = { text, networks };
    }
    return includes(this.#listed.networks, address);
  }

  #hostNames(): string[] {
    return this.#options
      .endPoints()
      .flatMap((endPoint) => splitEndPoint(endPoint)?.host.toLowerCase() ?? []);
  }

  /** All requests share one resolution, so that a refused sender's retries cause no further lookups. */
  #dnodeAddresses(): Promise<BlockList> {
    const names = this.#hostNames();
    const key = names.join();
    const now = this.#options.clock.monotonic();
    if (this.#resolution?.key !== key || now - this.#resolution.at > RESOLVED_MS)
      this.#resolution = { key, at: now, addresses: resolveAll(names) };
    return this.#resolution.addresses;
  }
}

/** A name that does not resolve, such as that of a removed container, admits nobody. */
async function resolveAll(names: readonly string[]): Promise<BlockList> {
  const lookups = [...new Set(names)].map((name) => lookup(name, { all: true }));
  const addresses = new BlockList();
  for (const result of await Promise.allSettled(lookups))
    for (const { address } of result.status === 'fulfilled' ? result.value : [])
      addresses.addAddress(address, familyOf(address));
  return addresses;
}

function includes(list: BlockList, address: string): boolean {
  return isIP(address) !== 0 && list.check(address, familyOf(address));
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4';
}

function otherHost(client: string): DefaultPasswordError {
  return new DefaultPasswordError(
    `which is not accepted from ${client}; ${CHANGE_IT}, or add the client's network to the setting defaultPasswordFrom`,
  );
}

function foreignPage(): DefaultPasswordError {
  return new DefaultPasswordError(
    `which a web page can use only if this server has sent it, as localhost, an IP address or a dnode's fqdn; ${CHANGE_IT}`,
  );
}
