/** A broker of taos.cfg: how to reach it, and how to name it without its credentials. */
import { readFile } from 'node:fs/promises';
import { connect, isIP, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  reportIfBug,
  type MqttBroker,
} from '@tdnode/common';

/** Throws TaosError if there is no such broker. */
export function brokerNamed(brokers: readonly MqttBroker[], name: string): MqttBroker {
  const broker = brokers.find((one) => one.name === name);
  if (broker !== undefined) return broker;
  throw invalidOperation('unknown broker', `the taos.cfg of this dnode has no mqttBroker ${name}`);
}

/** Begins to connect, with TLS if the URL asks for it. */
export async function openSocket(broker: MqttBroker): Promise<Socket> {
  const { protocol, hostname, port } = new URL(broker.url);
  const host = hostname.startsWith('[') ? hostname.slice(1, -1) : hostname;
  if (protocol === 'mqtt:') return connect({ host, port: Number(port || 1883) });
  const [ca, cert, key] = await Promise.all(
    [broker.ca, broker.cert, broker.key].map(async (file) => file && readFile(file)),
  );
  const tls = await import('node:tls');
  const name = isIP(host) === 0 ? { servername: host } : {};
  return tls.connect({ host, port: Number(port || 8883), ca, cert, key, ...name });
}

/** The password is bytes, since the library's debug output prints strings. */
export function credentialsOf({ url }: MqttBroker): { username?: string; password?: Buffer } {
  const { username, password } = new URL(url);
  if (password === '') return username === '' ? {} : { username: unescape(username) };
  return { username: unescape(username), password: Buffer.from(unescape(password)) };
}

/** The error for a failure of the connection to a broker. */
export function brokerError({ name }: MqttBroker, cause: unknown): TaosError {
  // A host with several addresses fails with one error for each, and no message.
  const error: unknown = cause instanceof AggregateError ? cause.errors[0] : cause;
  reportIfBug(error);
  const detail = `broker ${name}: ${error instanceof Error ? error.message : String(error)}`;
  return new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail, cause });
}
