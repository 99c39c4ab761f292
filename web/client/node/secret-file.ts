// A secret of 64 hex digits, in a file that only its owner can read.
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, readFile, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { makePrivateFolder, writeFileAtomically } from '../../../signaling/owned-files.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { isHex64 } from '../../lib/ids.ts';
import { badInput, messageOf } from '../sdk/errors.ts';

/** Every method throws LullError 'bad-input' if the file is inaccessible or invalid. */
export class SecretFile {
  /**
   * @param kind names the secret in messages
   * @param parse reads a file of another form, or throws
   */
  constructor(
    readonly path: string,
    private readonly kind: string,
    private readonly parse?: (text: string) => string,
  ) {}

  async read(): Promise<string> {
    const text = await readFile(this.path, 'utf8').catch((error) => this.#fail('read', error));
    if (isHex64(text.trim())) return text.trim();
    if (this.parse) return this.parse(text);
    throw badInput(`${this.path} is not a valid ${this.kind} file: it must contain 64 hex digits.`);
  }

  /** Writes nothing if the file exists, so its folder may be read-only or full. */
  async readOrCreate(initial: Uint8Array = randomBytes(32)): Promise<string> {
    // link() is atomic and never overwrites, so processes that start together all read the same
    // complete secret.
    if (!existsSync(this.path))
      await this.#write(initial, link).catch((error: unknown) => {
        if (!existsSync(this.path)) this.#fail('create', error);
      });
    return this.read();
  }

  replace(secret: Uint8Array): Promise<void> {
    return this.#write(secret, rename).catch((error) => this.#fail('replace', error));
  }

  async #write(secret: Uint8Array, publish: typeof link): Promise<void> {
    makePrivateFolder(dirname(this.path));
    await writeFileAtomically(this.path, `${hexOf(secret)}\n`, 0o600, publish);
  }

  #fail(verb: string, error: unknown): never {
    throw badInput(`Cannot ${verb} the ${this.kind} file ${this.path}: ${messageOf(error)}`);
  }
}
