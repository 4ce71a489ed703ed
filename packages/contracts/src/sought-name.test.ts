import { decode, encode } from '@tdnode/codec';
import { TABLE_NAME_MAX } from '@tdnode/common';
import { expect, test } from 'vitest';
import { name, soughtName } from './values.ts';

test.each(['x', 'ä', '表', '😀'])(
  'a sought name of %s is cut only if it does not fit',
  (letter) => {
    const sent = (value: string): string => decode(name, encode(soughtName, value));
    const longest = letter.repeat(TABLE_NAME_MAX / Buffer.byteLength(letter));
    expect(sent(longest)).toBe(longest);
    const overlong = `a${letter.repeat(400)}`;
    const cut = sent(overlong);
    expect(overlong.startsWith(cut)).toBe(true);
    expect(Buffer.byteLength(cut)).toBeGreaterThan(TABLE_NAME_MAX);
  },
);
