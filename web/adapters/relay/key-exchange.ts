// Agrees on the keys of a relayed link, with HPKE (RFC 9180) in base mode: one context for each
// direction and kind of frame, to a key pair that serves only this link.
//
//   dialler  -- public key -->                    dialled
//            <-- public key, encapsulations --
//            -- encapsulations -->
//
// This authenticates nobody. The exchanged values are the link's binding, which both identities sign in
// the kernel's handshake, so that fails if the server has replaced one.
import { AEAD_AES_128_GCM, CipherSuite, KDF_HKDF_SHA256, KEM_DHKEM_P256_HKDF_SHA256 } from 'hpke';
import { concatBytes } from '../../lib/bytes/bytes.ts';

/** Messages are numbered implicitly, so `open` rejects a replayed, reordered or altered one. */
export interface Cipher {
  seal(plaintext: Uint8Array): Promise<Uint8Array>;
  open(ciphertext: Uint8Array): Promise<Uint8Array>;
}

/** Each kind of frame has its own cipher, because only frames of one kind stay in order. */
export interface LinkCiphers {
  readonly binding: Uint8Array;
  readonly data: Cipher;
  readonly bulk: Cipher;
}

export interface KeyExchangeWire {
  send(message: Uint8Array): void;
  receive(): Promise<{ readonly payload: Uint8Array }>;
}

const suite = new CipherSuite(KEM_DHKEM_P256_HKDF_SHA256, KDF_HKDF_SHA256, AEAD_AES_128_GCM);
const info = new TextEncoder().encode('lull relayed link v1');

/** Rejects if the other side's messages are invalid, or `receive` rejects. */
export async function exchangeKeys(wire: KeyExchangeWire, dialled: boolean): Promise<LinkCiphers> {
  const keys = await suite.GenerateKeyPair();
  const ownKey = await suite.SerializePublicKey(keys.publicKey);
  wire.send(ownKey);
  const { payload: otherKey } = await wire.receive();
  const publicKey = await suite.DeserializePublicKey(otherKey);
  const setUpSender = () => suite.SetupSender(publicKey, { info });
  const senders = await Promise.all([setUpSender(), setUpSender()]);
  const ownSecrets = concatBytes(senders.map(({ encapsulatedSecret }) => encapsulatedSecret));
  wire.send(ownSecrets);
  const { payload: otherSecrets } = await wire.receive();
  const cipherOf = async (index: 0 | 1, otherSecret: Uint8Array): Promise<Cipher> => {
    const recipient = await suite.SetupRecipient(keys, otherSecret, { info });
    return {
      seal: (plaintext) => senders[index].ctx.Seal(plaintext),
      open: (ciphertext) => recipient.Open(ciphertext),
    };
  };
  const own = [ownKey, ownSecrets];
  const other = [otherKey, otherSecrets];
  return {
    binding: concatBytes(dialled ? [...own, ...other] : [...other, ...own]),
    data: await cipherOf(0, otherSecrets.subarray(0, suite.KEM.Nenc)),
    bulk: await cipherOf(1, otherSecrets.subarray(suite.KEM.Nenc)),
  };
}
