/** Tests that only the recipient can open a sealed secret, and only if it is unmodified. */
import { expect, test } from 'vitest';
import { SecretRecipient, fingerprintOf, sealSecret } from './sealed-secret.ts';

const CONTEXT = 'c1 hadoop2:6030';

test('a secret round-trips, and the ciphertext does not reveal it', () => {
  const recipient = new SecretRecipient();
  const sealedSecret = sealSecret('plum-lantern', recipient.publicKey, CONTEXT);
  expect(recipient.open(sealedSecret, CONTEXT)).toBe('plum-lantern');
  expect(Buffer.from(sealedSecret.sealed).includes('plum')).toBe(false);
  const again = sealSecret('plum-lantern', recipient.publicKey, CONTEXT);
  expect(again.sealed).not.toEqual(sealedSecret.sealed);
});

test('a wrong key, a wrong context, a modified byte and malformed input are rejected', () => {
  const recipient = new SecretRecipient();
  const sealedSecret = sealSecret('plum-lantern', recipient.publicKey, CONTEXT);
  const refused = /encrypted for another key/u;
  expect(() => new SecretRecipient().open(sealedSecret, CONTEXT)).toThrow(
    expect.objectContaining({ code: 3 }),
  );
  for (const [wrong, context] of [
    [sealedSecret, 'c2 hadoop2:6030'],
    [
      {
        ...sealedSecret,
        sealed: sealedSecret.sealed.map((byte, i) => (i === 3 ? byte ^ 1 : byte)),
      },
      CONTEXT,
    ],
    [{ ...sealedSecret, sealed: new Uint8Array(3) }, CONTEXT],
    [{ ...sealedSecret, from: 'AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA' }, CONTEXT], // low-order point
    [{ ...sealedSecret, from: '' }, CONTEXT],
  ] as const)
    expect(() => recipient.open(wrong, context)).toThrow(
      expect.objectContaining({ detail: expect.stringMatching(refused) }),
    );
});

test('a fingerprint has the format of ssh', () => {
  const { publicKey: address } = new SecretRecipient();
  expect(fingerprintOf(address)).toMatch(/^SHA256:[A-Za-z0-9+/]{43}$/u);
  expect(fingerprintOf(new SecretRecipient().publicKey)).not.toBe(fingerprintOf(address));
});
