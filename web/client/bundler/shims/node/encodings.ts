// Implements Node's text encodings on the platform's codecs.
import { nodeError } from './errors.ts';

export interface Encoding {
  readonly name: BufferEncoding;
  encode(text: string): Uint8Array;
  decode(bytes: Uint8Array): string;
}

/** The native encoding methods of `Uint8Array`, which older browsers lack. */
type Native = Partial<Record<'toHex' | 'toBase64', () => string>>;

const [encoder, utf8] = [new TextEncoder(), new TextDecoder('utf-8', { ignoreBOM: true })];
const utf16 = new TextDecoder('utf-16le', { ignoreBOM: true, fatal: true });

/** Copies bytes out of shared or resizable memory, which decoders refuse. */
const fixed = (bytes: Uint8Array) =>
  Reflect.get(bytes.buffer, 'growable') === undefined && !Reflect.get(bytes.buffer, 'resizable')
    ? bytes
    : new Uint8Array(bytes);

function textOf(units: Uint16Array): string {
  try {
    return utf16.decode(units);
  } catch {
    // Node keeps lone surrogates.
    return Array.from(units, (unit) => String.fromCharCode(unit)).join('');
  }
}

function unitsOf<Units extends Uint8Array | Uint16Array>(text: string, units: Units): Units {
  for (let at = 0; at < text.length; at++) units[at] = text.charCodeAt(at);
  return units;
}

const toUtf8 = (bytes: Uint8Array) => utf8.decode(fixed(bytes));

/** Decodes each byte as one character. ASCII, the usual case, is fastest as UTF-8. */
function toLatin1(bytes: Uint8Array, mask = 255): string {
  const text = toUtf8(bytes);
  if (text.length === bytes.length && !text.includes('\uFFFD')) return text;
  const units = new Uint16Array(bytes);
  return textOf(mask === 255 ? units : units.map((unit) => unit & mask));
}

const fromLatin1 = (text: string) => unitsOf(text, new Uint8Array(text.length));
const toBase64 = (bytes: Uint8Array) => (bytes as Native).toBase64?.() ?? btoa(toLatin1(bytes));

/**
 * Decodes Base64 as Node does: it accepts both alphabets, skips other characters, and ends at the
 * padding.
 */
function fromBase64(text: string): Uint8Array {
  const narrow = /[\u0100-\uFFFF]/.test(text) ? toLatin1(fromLatin1(text)) : text;
  const digits = narrow.replace(/=.*/s, '').replaceAll(/[^\w+/-]/g, '');
  const whole = digits.length % 4 === 1 ? digits.slice(0, -1) : digits;
  return fromLatin1(atob(whole.replaceAll('-', '+').replaceAll('_', '/')));
}

const hexPairs = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Decodes hex up to the first pair that is not hexadecimal. */
function fromHex(text: string): Uint8Array {
  const bytes = new Uint8Array(text.search(/[^\da-f]|$/i) >> 1);
  for (let at = 0; at < bytes.length; at++) bytes[at] = parseInt(text.substr(2 * at, 2), 16);
  return bytes;
}

const codecs: Readonly<Record<string, [Encoding['encode'], Encoding['decode']]>> = {
  'utf8 utf-8': [(text) => encoder.encode(text), toUtf8],
  'utf16le utf-16le ucs2 ucs-2': [
    (text) => new Uint8Array(unitsOf(text, new Uint16Array(text.length)).buffer),
    (bytes) => textOf(new Uint16Array(new Uint8Array(bytes).buffer, 0, bytes.length >> 1)),
  ],
  'latin1 binary': [fromLatin1, toLatin1],
  ascii: [fromLatin1, (bytes) => toLatin1(bytes, 127)],
  base64: [fromBase64, toBase64],
  base64url: [
    fromBase64,
    (bytes) => toBase64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', ''),
  ],
  hex: [
    fromHex,
    (bytes) => (bytes as Native).toHex?.() ?? Array.from(bytes, (byte) => hexPairs[byte]).join(''),
  ],
};

export const encodings = new Map<string, Encoding>();
for (const [list, [encode, decode]] of Object.entries(codecs)) {
  const names = list.split(' ') as BufferEncoding[];
  for (const name of names) encodings.set(name, { name: names[0]!, encode, decode });
}

export function encodingNamed(name: string | null = 'utf8'): Encoding {
  const encoding = encodings.get(name!) ?? encodings.get(String(name).toLowerCase());
  if (encoding !== undefined) return encoding;
  throw nodeError(TypeError, 'ERR_UNKNOWN_ENCODING', `Unknown encoding: ${name}`);
}
