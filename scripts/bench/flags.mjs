import { parseArgs } from 'node:util';

/**
 * Reads the command line. Each flag has the type of its default, and one whose default is an array
 * may be repeated. The other words are `operands`, if `defaults` has that key.
 */
export function readFlags({ operands, ...defaults }, help) {
  const options = { help: { type: 'boolean', short: 'h' } };
  for (const [name, value] of Object.entries(defaults))
    options[name] = {
      type: value === false ? 'boolean' : 'string',
      multiple: Array.isArray(value),
    };
  const { values, positionals } = parseArgs({ options, allowPositionals: operands !== undefined });
  if (values.help === true) {
    const lines = Object.entries(defaults).map(([name, value]) => `  --${name} ${value}`);
    console.log(help ?? ['Flags and their defaults:', ...lines].join('\n'));
    process.exit(0);
  }
  for (const [name, text] of Object.entries(values)) {
    if (typeof defaults[name] !== 'number') continue;
    values[name] = Number(text);
    if (Number.isNaN(values[name])) throw new Error(`--${name}: ${text} is not a number`);
  }
  return { ...defaults, ...values, operands: positionals.length > 0 ? positionals : operands };
}
