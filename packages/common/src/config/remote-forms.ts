/**
 * The form of each kind of remote in taos.cfg. A reader returns the remote, or says what is wrong
 * without quoting the line.
 */
import type { ConfigLine } from './line.ts';

/** A line without its parameter. `name` is the remote's, in lower case like the names in SQL. */
export type RemoteLine = ConfigLine;

/** A receiver of notifications. */
export interface AlertTarget {
  readonly name: string;
  readonly kind: 'alertmanager' | 'webhook';
  readonly url: string;
}

/** A broker that sources subscribe to. `ca`, `cert` and `key` are paths of PEM files. */
export interface MqttBroker {
  readonly name: string;
  /** Includes the user and password, percent-encoded. */
  readonly url: string;
  /** The protocol level, which is 4 for MQTT 3.1.1. Undefined if the line names none. */
  readonly version: 4 | 5 | undefined;
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

/** A cluster that pipes copy to. */
export interface PipeTarget {
  readonly name: string;
  /** The origins of its REST ports, without a final slash. */
  readonly urls: string[];
  readonly token: string;
  /** The path of a PEM file. */
  readonly ca: string | undefined;
}

const HTTP = ['http:', 'https:'];
const MQTT_VERSIONS = new Map<string | undefined, MqttBroker['version']>([
  [undefined, undefined],
  ['3.1.1', 4],
  ['5', 5],
  ['5.0', 5],
]);
const CUT = 'the line ends at #; write # as %23 in a URL, and put a space before a comment';

/** `<name> alertmanager|webhook <url>` */
export function readAlertTarget({ name, words }: RemoteLine): AlertTarget | string {
  const kind = words[0]?.toLowerCase();
  if (words.length !== 2 || (kind !== 'alertmanager' && kind !== 'webhook'))
    return 'expected a name, then alertmanager or webhook, then a URL';
  const url = urlOf(words[1]!, HTTP);
  if (url === undefined) return 'expected a valid http or https URL; write # as %23';
  return { name, kind, url: url.href };
}

/** `<name> <url> [version=…] [ca=…] [cert=… key=…]` */
export function readMqttBroker({ name, words, isCut }: RemoteLine): MqttBroker | string {
  if (isCut) return CUT;
  const url = urlOf(words[0] ?? '', ['mqtt:', 'mqtts:']);
  if (!endsAfterPort(url) || !isDecodable(url.username) || !isDecodable(url.password))
    return 'expected a name, then mqtt[s]://[user:password@]host[:port]; in a user or password, write # / ? % as %23 %2F %3F %25';
  const options = optionsOf(words.slice(1), ['version', 'ca', 'cert', 'key']);
  if (typeof options === 'string') return options;
  const { version, ca, cert, key } = options;
  if (!MQTT_VERSIONS.has(version)) return 'the version must be 3.1.1 or 5';
  if ((cert === undefined) !== (key === undefined)) return 'cert= and key= must be given together';
  if (url.protocol === 'mqtt:' && (ca ?? cert) !== undefined)
    return 'ca=, cert= and key= need an mqtts URL';
  return { name, url: url.href, version: MQTT_VERSIONS.get(version), ca, cert, key };
}

/** `<name> <url>[,<url>…] token=… [ca=…]` */
export function readPipeTarget({ name, words, isCut }: RemoteLine): PipeTarget | string {
  if (isCut) return CUT;
  const urls = (words[0] ?? '').split(',').map((text) => urlOf(text, HTTP));
  if (!urls.every(endsAfterPort))
    return 'expected a name, then http[s]://host:port, or several with commas and no spaces between them';
  if (urls.some(({ username, password }) => username + password !== ''))
    return 'a URL takes no user or password; use token=';
  const options = optionsOf(words.slice(1), ['token', 'ca']);
  if (typeof options === 'string') return options;
  const { token = '', ca } = options;
  if (!/^[!-~]+$/u.test(token))
    return 'expected token= with the result of create token in the target cluster';
  if (ca !== undefined && urls.some(({ protocol }) => protocol === 'http:'))
    return 'ca= needs https URLs';
  return { name, urls: urls.map(({ origin }) => origin), token, ca };
}

function urlOf(text: string, protocols: readonly string[]): URL | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  return url !== undefined && protocols.includes(url.protocol) ? url : undefined;
}

/** A `/`, `?` or `#` in a password can give a valid URL whose host is the user. */
function endsAfterPort(url: URL | undefined): url is URL {
  if (url === undefined || url.hostname === '') return false;
  return ['', '/'].includes(url.pathname + url.search + url.hash);
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false; // URIError
  }
}

/** Reads words of the form `key=value`. A value may be quoted. */
function optionsOf<Key extends string>(
  words: readonly string[],
  keys: readonly Key[],
): Partial<Record<Key, string>> | string {
  const options: Partial<Record<Key, string>> = {};
  for (const [index, word] of words.entries()) {
    const key = keys.find((one) => word.toLowerCase().startsWith(`${one}=`));
    if (key === undefined)
      return `word ${index + 1} after the URL begins with none of ${keys.join('=, ')}=; put a whole option with spaces between @ signs`;
    if (options[key] !== undefined) return `${key}= is given twice`;
    options[key] = word.slice(key.length + 1).replace(/^(?:"([^"]*)"|'([^']*)')$/u, '$1$2');
    if (options[key] === '') return `${key}= has no value`;
  }
  return options;
}
