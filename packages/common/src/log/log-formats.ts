/**
 * The formats that the parameter `logFormat` selects. Each turns a record of the logging library
 * pino into a line of the file.
 */
import { MAX_TIMESTAMP_BYTES, TimestampFormatter } from '../time/format.ts';
import type { TimeZone } from '../time/time-zone.ts';
import type { LogLevel, LogModule } from './logger.ts';

/** The fields that pino writes. */
export interface LogRecord {
  readonly level: LogLevel;
  readonly time: string;
  readonly pid: number;
  readonly module: LogModule;
  readonly thread: string;
  readonly message: string;
}

/** One log format. Every line ends with a line feed and contains no other line feed. */
export interface LogFormat {
  /** The first text of each new file. */
  readonly banner: string;
  /** The record's `time`, from microseconds since the epoch. */
  time(micros: number): string;
  /** The line of a record, which pino serialized as `json`. */
  line(record: LogRecord, json: string): string;
  /** Formats a message about the log itself, which is written regardless of the levels. */
  notice(record: LogRecord): string;
}

/** All but the tab. A terminal would act on them, and grep would take the file for binary. */
const CONTROL_CHARACTERS = /[^\P{Cc}\t]/gu;

const levelPrefixes: Readonly<Record<LogLevel, string>> = {
  error: 'ERROR ',
  warn: 'WARN ',
  info: '',
  debug: '',
};

/**
 * TDengine's line format, `MM/DD hh:mm:ss.uuuuuu <pid> <module> <text>`. Line breaks become spaces,
 * so that a logged SQL statement cannot forge log lines.
 */
export function textFormat(zone: TimeZone): LogFormat {
  const local = timeText(new TimestampFormatter(zone, 'us', 'local'));
  return {
    banner: `${'new log file'.padStart(28).padEnd(50)}\n${'='.repeat(50)}\n`,
    time: (micros) => local(micros).slice('YYYY-'.length).replace('-', '/'),
    line: ({ time, pid, module, level, message }) => {
      const text = oneLine(message).replaceAll(CONTROL_CHARACTERS, escaped);
      return `${time} ${String(pid).padStart(8, '0')} ${module} ${levelPrefixes[level]}${text}\n`;
    },
    notice: ({ message }) => `${message}\n`,
  };
}

/**
 * Replaces each run of white space that has a line break by one space, in linear time: each run is
 * matched once, whole.
 */
function oneLine(message: string): string {
  return message.replaceAll(/\s+/gu, (run) => (/[\r\n]/u.test(run) ? ' ' : run));
}

/** One JSON object per line, with the time in UTC as RFC 3339. */
export function jsonFormat(): LogFormat {
  return {
    banner: '',
    time: (micros) => {
      const iso = new Date(Math.floor(micros / 1000)).toISOString();
      return `${iso.slice(0, -1)}${String(micros % 1000).padStart(3, '0')}Z`;
    },
    // JSON allows these characters unescaped, but terminals and some line readers act on them.
    line: (_, json) => json.replaceAll(/[\u007f-\u009f\u2028\u2029]/gu, escaped),
    notice: (record) => `${JSON.stringify(record)}\n`,
  };
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

function timeText(formatter: TimestampFormatter): (micros: number) => string {
  const bytes = Buffer.alloc(MAX_TIMESTAMP_BYTES);
  return (micros) => bytes.toString('latin1', 0, formatter.write(bytes, 0, micros));
}
