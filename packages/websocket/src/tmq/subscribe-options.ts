/** The options of `subscribe`, which come as its arguments or under TDengine's names in `config`. Pure. */
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import type { ConsumerOptions } from '@tdnode/coordinator';
import { textOf, type Members } from '../messages.ts';
import { invalidArgument, isObject } from './arguments.ts';

/** The parsed options of a `subscribe` request. */
export interface SubscribeOptions {
  /** Its topics are sorted and distinct, so that equal subscriptions compare equal. */
  readonly consumer: ConsumerOptions;
  readonly withTableNames: boolean;
  /** Whether the client is `@tdengine/websocket`, which needs a few exceptions from the protocol. */
  readonly isNodeConnector: boolean;
  /** `td.connect.token`, or empty. */
  readonly token: string;
}

type Settings = ReadonlyMap<string, string>;

/** The option that each argument sets. A later one overrides an earlier one, and `config` overrides all. */
const OPTION_OF_ARGUMENT: Readonly<Record<string, string>> = {
  group_id: 'group.id',
  client_id: 'client.id',
  offset_rest: 'auto.offset.reset',
  offset_reset: 'auto.offset.reset',
  auto_commit: 'enable.auto.commit',
  auto_commit_interval_ms: 'auto.commit.interval.ms',
  session_timeout_ms: 'session.timeout.ms',
  max_poll_interval_ms: 'max.poll.interval.ms',
  with_table_name: 'msg.with.table.name',
  snapshot_enable: 'experimental.snapshot.enable',
  msg_consume_rawdata: 'msg.consume.rawdata',
};

/** Switches that must be off, with the reason. */
const UNSUPPORTED: Readonly<Record<string, string>> = {
  'experimental.snapshot.enable':
    'only rows in the retained WAL are delivered; read older ones with select',
  'enable.replay': 'rows are not delivered at the pace at which they were written',
  'msg.consume.rawdata': "the WAL is not in TDengine's format",
  'enable.wal.marker': 'the WAL is retained by time and size only',
};

/** Tuning hints, options about messages that are never sent, and connectors' own settings. */
const IGNORED = [
  'fetch.max.wait.ms',
  'min.poll.rows',
  'enable.heartbeat.background',
  'msg.enable.batchmeta',
  'msg.consume.excluded',
  'bootstrap.servers',
  'value.deserializer',
  'value.deserializer.encoding',
  'httpConnectTimeout',
];
const CONNECTION_OPTION = /^(?:td\.connect|ws)\./u;
const KNOWN: ReadonlySet<string> = new Set([
  ...Object.values(OPTION_OF_ARGUMENT),
  ...Object.keys(UNSUPPORTED),
  ...IGNORED,
]);

const MS_MAX = 2 ** 31 - 1;

/** Throws TaosError: 512 for an unknown option or an invalid value, 256 for an option that cannot be honoured. */
export function subscribeOptionsOf(args: Members): SubscribeOptions {
  const settings = settingsOf(args);
  for (const [name, reason] of Object.entries(UNSUPPORTED))
    if (isOn(settings, name))
      throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
        detail: `${name} is ${settings.get(name)}, but ${reason}`,
      });
  const intervalMs = milliseconds(settings, 'auto.commit.interval.ms', 0) ?? 5000;
  const isNodeConnector = textOf(args['connector']).startsWith('nodejs');
  return {
    consumer: {
      group: settings.get('group.id') ?? '',
      clientId: settings.get('client.id') ?? '',
      topics: topicsOf(args),
      start: startOf(settings),
      // Off by default, as in taosAdapter: connectors that default to on send commits themselves.
      autoCommitMs: isOn(settings, 'enable.auto.commit') ? intervalMs : undefined,
      sessionMs: milliseconds(settings, 'session.timeout.ms', 0) ?? 12_000,
      maxPollMs: milliseconds(settings, 'max.poll.interval.ms', 1000) ?? 300_000,
    },
    // The Node connector discards names, and misreads a message in which their lengths differ.
    withTableNames: isOn(settings, 'msg.with.table.name') && !isNodeConnector,
    isNodeConnector,
    token: settings.get('td.connect.token') ?? '',
  };
}

/** Connectors send an option that is not set as null or as an empty string. */
function settingsOf(args: Members): Settings {
  const config = args['config'] ?? {};
  if (!isObject(config)) throw invalidArgument('config', config, 'an object');
  const given = Object.entries(OPTION_OF_ARGUMENT).map(
    ([argument, name]) => [name, args[argument]] as const,
  );
  const settings = new Map<string, string>();
  for (const [name, value] of [...given, ...Object.entries(config)]) {
    if (!KNOWN.has(name) && !CONNECTION_OPTION.test(name))
      throw invalidOperation('invalid consumer option', `there is no option ${name}`);
    if (value === undefined || value === null || value === '') continue;
    if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'boolean')
      throw invalidArgument(name, value, 'a string');
    settings.set(name, String(value));
  }
  return settings;
}

function topicsOf({ topics }: Members): string[] {
  if (Array.isArray(topics) && topics.every((topic) => typeof topic === 'string'))
    return [...new Set(topics)].toSorted();
  throw invalidArgument('topics', topics, 'a list of names');
}

function startOf(settings: Settings): ConsumerOptions['start'] {
  const value = settings.get('auto.offset.reset') ?? 'latest';
  const start = value.toLowerCase();
  if (start === 'earliest' || start === 'latest' || start === 'none') return start;
  throw invalidArgument('auto.offset.reset', value, 'earliest, latest or none');
}

function isOn(settings: Settings, name: string): boolean {
  const value = settings.get(name) ?? 'false';
  if (/^(?:true|1)$/iu.test(value)) return true;
  if (/^(?:false|0)$/iu.test(value)) return false;
  throw invalidArgument(name, value, 'true or false');
}

function milliseconds(settings: Settings, name: string, least: number): number | undefined {
  const value = settings.get(name);
  if (value === undefined) return undefined;
  const ms = Number(value);
  if (/^\d+$/u.test(value) && ms >= least && ms <= MS_MAX) return ms;
  throw invalidArgument(name, value, `an integer from ${least} to ${MS_MAX}`);
}
