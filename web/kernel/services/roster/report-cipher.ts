// Encrypts status reports with a key of the network, so that the server which forwards them learns
// nothing about a private one. Each is bound to its author, and opens under no other peer's id.
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { base64 } from '@scure/base';
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import { parse } from '../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../../lib/encoding/wire-codec.ts';
import type { PeerId } from '../../../lib/ids.ts';
import type { Random } from '../../../platform/ports.ts';
import { statusReportSchema, type StatusReport } from '../../../protocol/contracts/roster.ts';
import type { Self } from '../../../platform/service.ts';

const { nonceLength } = xchacha20poly1305;

export class ReportCipher {
  readonly #key: Uint8Array;

  constructor(
    { trackerSalt, network }: Pick<Self, 'trackerSalt' | 'network'>,
    private readonly random: Random,
  ) {
    this.#key = sha256(encodeWire(['lull roster v1', trackerSalt ?? network]));
  }

  seal(author: PeerId, report: StatusReport): string {
    const nonce = this.random.bytes(nonceLength);
    const encrypted = this.#cipher(author, nonce).encrypt(encodeWire(report));
    return base64.encode(concatBytes([nonce, encrypted]));
  }

  /** Null if the text is not a valid report of that author. */
  open(author: PeerId, sealed: string): StatusReport | null {
    try {
      const bytes = base64.decode(sealed);
      const cipher = this.#cipher(author, bytes.subarray(0, nonceLength));
      const parsed = parse(
        statusReportSchema,
        decodeWire(cipher.decrypt(bytes.subarray(nonceLength))),
      );
      return parsed.success ? parsed.output : null;
    } catch {
      return null;
    }
  }

  #cipher(author: PeerId, nonce: Uint8Array) {
    return xchacha20poly1305(this.#key, nonce, encodeWire(author));
  }
}
