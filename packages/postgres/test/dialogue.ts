/**
 * The scripts in testdata. The command `send` has one message on each line, and prints the
 * replies, with a line for each ReadyForQuery. `send to=G` stops at a reply of that type instead, and
 * `send texts` also prints the texts of errors.
 *
 *   Q sql               P name[:oid,…] sql        B portal statement [value…] [=format,…]
 *   E portal [limit]    D or C, and Sname or Pname    S, H, c, d text, f text
 *
 * `_` is the empty name. A value is `NULL`, text, or `0x` and binary data.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { postgresTypeByOid } from '@tdnode/common';
import { runScript } from '@tdnode/testkit';
import {
  bind,
  execute,
  fieldOf,
  message,
  parse,
  valuesOf,
  type Reply,
  type Value,
  type WireClient,
} from './wire-client.ts';

/** The file and text of a script. */
export function dialogue(name: string): { file: string; text: string } {
  const file = path.join(import.meta.dirname, `../testdata/${name}.txt`);
  return { file, text: readFileSync(file, 'utf8') };
}

/** Returns the script with the server's actual replies. */
export function runDialogue(text: string, client: WireClient): Promise<string> {
  return runScript(text, async ({ input, words, options }) => {
    const lines = input.split('\n');
    client.send(...lines.map(messageOf));
    const ends = options.get('to') ?? lines.filter((line) => /^[QS]/u.test(line)).map(() => 'Z');
    const output: string[] = [];
    for (const end of ends)
      output.push(
        (await client.readTo(end))
          .map((reply) => printed(reply, words.includes('texts')))
          .join(' | '),
      );
    return output.join('\n');
  });
}

/** The message on one line of a script. */
export function messageOf(line: string): Buffer {
  const [type = '', ...words] = line.split(' ');
  const [first = '', second = ''] = words.map((word) => word.replace(/^_/u, ''));
  switch (type) {
    case 'P': {
      const [name, ...oids] = first.split(/[:,]/u);
      return parse(name!, words.slice(1).join(' '), oids.map(Number));
    }
    case 'B': {
      const formats = words.at(-1)!.startsWith('=') ? words.pop()!.slice(1).split(',') : [];
      return bind(first, second, words.slice(2).map(valueOf), formats.map(Number));
    }
    case 'E':
      return execute(first, Number(second));
    case 'd':
      return message(type, Buffer.from(line.slice(2).replaceAll('\\n', '\n')));
    default:
      return words.length === 0 ? message(type) : message(type, line.slice(2));
  }
}

function valueOf(word: string): Value {
  return word === 'NULL' ? null : word.startsWith('0x') ? Buffer.from(word.slice(2), 'hex') : word;
}

function printed(reply: Reply, hasTexts: boolean): string {
  const { type, body } = reply;
  switch (type) {
    case '':
      return 'closed';
    case 'E':
    case 'N':
      return [...(hasTexts ? 'SCPM' : 'SCP')]
        .flatMap((code) => fieldOf(reply, code) ?? [])
        .join(' ');
    case 'D':
      return `D ${valuesOf(reply).map(printedValue).join()}`;
    case 't': {
      const oids = Array.from({ length: body.readUInt16BE() }, (_, i) =>
        body.readUInt32BE(2 + i * 4),
      );
      return `t ${oids.map(printedType).join()}`.trim();
    }
    case 'T': {
      const columns: string[] = [];
      for (let at = 2, end = 0; at < body.length; at = end + 19) {
        end = body.indexOf(0, at);
        columns.push(`${body.toString('utf8', at, end)}${body[end + 18] === 1 ? '(binary)' : ''}`);
      }
      return `T ${columns.join()}`;
    }
    case 'C':
    case 'S':
    case 'd':
      return `${type} ${String(body).replaceAll('\0', ' ')}`.trim();
    default:
      return `${type} ${printedValue(body)}`.trim();
  }
}

function printedType(oid: number): string {
  const type = postgresTypeByOid(oid);
  if (type === undefined) return String(oid);
  return type.oid === oid ? type.name : `${type.name}[]`;
}

function printedValue(value: Buffer | null): string {
  if (value === null) return 'NULL';
  return /\p{Cc}/u.test(String(value)) ? `0x${value.toString('hex')}` : String(value);
}
