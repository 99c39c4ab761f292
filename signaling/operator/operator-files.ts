// Reads and writes the files in OPERATOR_DIRECTORY: the key, the lists signed with it, and donors'
// reports.
import { createPrivateKey, createPublicKey, sign, type KeyObject } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { identityId, isHex64, type IdentityId } from '../../web/lib/ids.ts';
import { bytesOfHex, hexOf } from '../../web/lib/bytes/bytes.ts';
import {
  parseSignedText,
  readReport,
  reportStatement,
  signedText,
  type Report,
} from '../../web/protocol/operator/deny-list.ts';
import type { ListKind, Versioned } from '../../web/protocol/operator/signed-lists.ts';
import { encodeWire } from '../../web/lib/encoding/wire-codec.ts';
import { denyListBytesMax } from '../../web/protocol/limits.ts';
import { isSignedBy } from '../verify-signature.ts';

/**
 * The secret key: 32 bytes in hex, for the command that signs. The server itself does not need it.
 */
export const secretKeyFile = 'operator.key';
export const publicKeyFile = 'operator.pub';
export const reportsFile = 'reports.jsonl';

/** undefined if there is no such file. @throws any other error of the file system */
export async function readFileIfExists(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** @throws Error with a one-line message for the user, if the key is missing or malformed */
export async function readOperatorPublicKey(directory: string): Promise<IdentityId> {
  const text = (await readFileIfExists(join(directory, publicKeyFile)))?.trim();
  if (text === undefined)
    throw new Error(
      `There is no ${publicKeyFile} in ${directory}. Create a key: npm start -- operator key`,
    );
  if (!isHex64(text))
    throw new Error(
      `${publicKeyFile} in ${directory} is not a public key: expected 64 hex digits.`,
    );
  return identityId(text);
}

/** What comes before the seed in a PKCS #8 private key (RFC 8410). */
const pkcs8Head = '302e020100300506032b657004220420';

export interface SigningKey {
  readonly identity: IdentityId;
  sign(bytes: Uint8Array): Uint8Array;
}

/** @param seed 64 hex digits */
export function signingKey(seed: string): SigningKey {
  const key: KeyObject = createPrivateKey({
    key: Buffer.from(pkcs8Head + seed, 'hex'),
    format: 'der',
    type: 'pkcs8',
  });
  const { x } = createPublicKey(key).export({ format: 'jwk' });
  return {
    identity: identityId(Buffer.from(x!, 'base64url').toString('hex')),
    sign: (bytes) => sign(null, bytes, key),
  };
}

/** The list in a file's text if `operator` signed it; otherwise an error message. */
export function verifyList<List extends Versioned>(
  kind: ListKind<List>,
  text: string,
  operator: IdentityId,
): { readonly list: List } | { readonly error: string } {
  const signed = parseSignedText(text);
  const list = signed === undefined ? undefined : kind.read(signed.bytes);
  if (signed === undefined || list === undefined)
    return { error: `${kind.file} is not a valid ${kind.name}.` };
  if (!isSignedBy(operator, kind.statement(signed.bytes), hexOf(signed.signature)))
    return { error: `${kind.file} is not signed by the key in ${publicKeyFile}.` };
  return { list };
}

/** @throws Error with a one-line message for the user, if the list is too large */
export function signList<List extends Versioned>(
  kind: ListKind<List>,
  list: List,
  key: SigningKey,
): string {
  const bytes = encodeWire(list);
  if (bytes.length > denyListBytesMax || kind.read(bytes) === undefined)
    throw new Error(
      'The list exceeds the size that tabs accept. Remove entries that are no longer needed.',
    );
  return `${signedText({ bytes, signature: key.sign(kind.statement(bytes)) })}\n`;
}

/** The report in a line of JSON; undefined if it is malformed or its reporter did not sign it. */
export function verifyReport(line: string): Report | undefined {
  const signed = parseSignedText(line);
  const report = signed === undefined ? undefined : readReport(signed.bytes);
  if (signed === undefined || report === undefined) return undefined;
  return isSignedBy(report.reporter, reportStatement(signed.bytes), hexOf(signed.signature))
    ? report
    : undefined;
}

export const parseKeySeed = (text: string): string => hexOf(bytesOfHex(text.trim()));
