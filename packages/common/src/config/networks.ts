/** Lists of networks, such as `192.168.0.0/16,10.1.2.3,fd00::/8`. */

/** An address with the length of its prefix. */
export interface Network {
  readonly address: string;
  readonly prefix: number;
  readonly family: 'ipv4' | 'ipv6';
}

const ADDRESS_BITS = { ipv4: 32, ipv6: 128 } as const;

/** Returns undefined if an entry is no address or network. */
export function parseNetworks(list: string): Network[] | undefined {
  const networks = list === '' ? [] : list.split(',').map((entry) => parseNetwork(entry));
  return networks.every((network) => network !== undefined) ? networks : undefined;
}

function parseNetwork(entry: string): Network | undefined {
  const [, address = '', bits] = /^([\da-f.:]+)(?:\/(\d+))?$/iu.exec(entry.trim()) ?? [];
  const family = address.includes(':') ? 'ipv6' : 'ipv4';
  // A URL also takes short and octal forms of IPv4, such as `10.1`, and rewrites them.
  const isAddress =
    family === 'ipv6'
      ? URL.canParse(`http://[${address}]`)
      : /^[\d.]+\d$/u.test(address) && URL.parse(`http://${address}`)?.hostname === address;
  const prefix = Number(bits ?? ADDRESS_BITS[family]);
  return isAddress && prefix <= ADDRESS_BITS[family] ? { address, prefix, family } : undefined;
}
