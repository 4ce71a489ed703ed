/** The checks that rows of the parameter table name. Each calls the parser that uses the value. */
import { splitEndPoint } from '../../names/end-point.ts';
import { findZone } from '../../time/zone.ts';
import { socketHost } from '../listen-host.ts';
import { parseNetworks } from '../networks.ts';
import type { Finding } from './row.ts';

/** POSIX allows any letters before an offset, so that a misspelt zone would pass as one. */
const NAMED_OFFSET = /^(?!(?:UTC|GMT)[+-]\d\d?(?::?[0-5]\d)?$|GMT0$)(?:<|[a-z]+[+-]?[\d:]+$)/iu;

/** Accepts an IANA zone, an offset such as `+08:00`, and `UTC` or `GMT` with a POSIX offset. */
export function checkTimeZone(name: string): Finding | undefined {
  // `findZone` ignores a label after the name.
  if (findZone(name) !== undefined && !name.includes('(') && !NAMED_OFFSET.test(name))
    return undefined;
  const text = 'neither an IANA zone (Asia/Shanghai) nor of the form UTC-8, with at most 24 hours';
  return { level: 'error', text };
}

/** Accepts what `create dnode` takes as a host. */
export function checkHostName(name: string): Finding | undefined {
  if (splitEndPoint(name)?.host === name) return undefined;
  const text = 'expected only a host name or an IPv4 address; the port belongs in serverPort';
  return { level: 'fault', text };
}

/** Accepts an end point to connect to. Unlike a dnode's name, it may have an IPv6 address in brackets. */
export function checkEndPoint(endPoint: string): Finding | undefined {
  if (splitEndPoint(endPoint.replace(/^\[[\da-f:.]+\]:/iu, 'host:')) !== undefined)
    return undefined;
  const text = 'cannot be reached: expected one host or host:port, with a port from 1 to 65535';
  return { level: 'fault', text };
}

/** Accepts IP addresses and networks, separated by commas. */
export function checkNetworks(list: string): Finding | undefined {
  if (parseNetworks(list) !== undefined) return undefined;
  const text = 'expected IP addresses or networks between commas, as in 192.168.0.0/16,10.1.2.3';
  return { level: 'error', text };
}

/** Accepts a host name or an IP address. Whether it is this host's shows only at the start. */
export function checkListenHost(listenHost: string): Finding | undefined {
  const host = socketHost(listenHost);
  const isIpv6 = URL.canParse(`http://[${host.split('%')[0]}]`); // a zone may follow the address
  if (isIpv6 || checkHostName(host) === undefined) return undefined;
  return { level: 'error', text: 'expected one host name or IP address, without a port' };
}
