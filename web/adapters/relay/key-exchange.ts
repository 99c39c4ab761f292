// Agrees on the keys of a relayed link, with HPKE (RFC 9180) in base mode: one context for each
// direction, to a key pair that serves only this link.
//
//   dialler  -- public key -->                    dialled
//            <-- public key, encapsulation --
//            -- encapsulation -->
//
// This authenticates nobody. The four values are the link's binding, which both identities sign in
// the kernel's handshake, so that fails if the server has replaced one.
import { AEAD_AES_128_GCM, CipherSuite, KDF_HKDF_SHA256, KEM_DHKEM_P256_HKDF_SHA256 } from 'hpke';
import { concatBytes } from '../../kernel/lib/bytes/bytes.ts';

/** Messages are numbered implicitly, so `open` rejects a replayed, reordered or altered one. */
export interface Cipher {
  readonly binding: Uint8Array;
  seal(plaintext: Uint8Array): Promise<Uint8Array>;
  open(ciphertext: Uint8Array): Promise<Uint8Array>;
}

export interface KeyExchangeWire {
  send(message: Uint8Array): void;
  receive(): Promise<Uint8Array>;
}

const suite = new CipherSuite(KEM_DHKEM_P256_HKDF_SHA256, KDF_HKDF_SHA256, AEAD_AES_128_GCM);
const info = new TextEncoder().encode('lull relayed link v1');

/** Rejects if the other side's messages are invalid, or `receive` rejects. */
export async function exchangeKeys(wire: KeyExchangeWire, dialled: boolean): Promise<Cipher> {
  const keys = await suite.GenerateKeyPair();
  const ownKey = await suite.SerializePublicKey(keys.publicKey);
  wire.send(ownKey);
  const otherKey = await wire.receive();
  const sender = await suite.SetupSender(await suite.DeserializePublicKey(otherKey), { info });
  wire.send(sender.encapsulatedSecret);
  const otherSecret = await wire.receive();
  const recipient = await suite.SetupRecipient(keys, otherSecret, { info });
  const own = [ownKey, sender.encapsulatedSecret];
  const other = [otherKey, otherSecret];
  return {
    binding: concatBytes(dialled ? [...own, ...other] : [...other, ...own]),
    seal: (plaintext) => sender.ctx.Seal(plaintext),
    open: (ciphertext) => recipient.Open(ciphertext),
  };
}
