/** Tests that only the recipient can open a sealed secret, and only if it is unmodified. */
import { expect, test } from 'vitest';
import { LetterBox, fingerprintOf, sealLetter } from './secret-letter.ts';

const ABOUT = 'c1 hadoop2:6030';

test('a secret round-trips, and the ciphertext does not reveal it', () => {
  const box = new LetterBox();
  const letter = sealLetter('plum-lantern', box.address, ABOUT);
  expect(box.open(letter, ABOUT)).toBe('plum-lantern');
  expect(Buffer.from(letter.sealed).includes('plum')).toBe(false);
  const again = sealLetter('plum-lantern', box.address, ABOUT);
  expect(again.sealed).not.toEqual(letter.sealed);
});

test('a wrong key, a wrong context, a modified byte and malformed input are rejected', () => {
  const box = new LetterBox();
  const letter = sealLetter('plum-lantern', box.address, ABOUT);
  const refused = /encrypted for another key/u;
  expect(() => new LetterBox().open(letter, ABOUT)).toThrow(expect.objectContaining({ code: 3 }));
  for (const [wrong, about] of [
    [letter, 'c2 hadoop2:6030'],
    [{ ...letter, sealed: letter.sealed.map((byte, i) => (i === 3 ? byte ^ 1 : byte)) }, ABOUT],
    [{ ...letter, sealed: new Uint8Array(3) }, ABOUT],
    [{ ...letter, from: 'AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA' }, ABOUT], // low-order point
    [{ ...letter, from: '' }, ABOUT],
  ] as const)
    expect(() => box.open(wrong, about)).toThrow(
      expect.objectContaining({ detail: expect.stringMatching(refused) }),
    );
});

test('a fingerprint has the format of ssh', () => {
  const { address } = new LetterBox();
  expect(fingerprintOf(address)).toMatch(/^SHA256:[A-Za-z0-9+/]{43}$/u);
  expect(fingerprintOf(new LetterBox().address)).not.toBe(fingerprintOf(address));
});
