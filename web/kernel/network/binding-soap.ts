// Encodes a frame as a SOAP 1.2 envelope. The header has the routing fields and references to the
// buffers; the body has the message body or a SOAP fault.
import { bytesOfHex, concatBytes, hexOf } from '../../lib/bytes/bytes.ts';
import {
  child,
  envelope,
  escapeXml,
  notInXml,
  readEnvelope,
  soapFault,
  type XmlElement,
} from '../../lib/encoding/soap.ts';
import { decodeWire } from '../../lib/encoding/wire-codec.ts';
import type { Frame } from '../../protocol/transport/frame.ts';
import type { Binding } from './binding.ts';

const namespace = 'urn:lull:wire:1';
const depthMax = 32;
/** Faults caused by the sender; all others are attributed to the receiver. */
const senderFaults = new Set([
  'unknown-uri',
  'refused',
  'malformed',
  'too-large',
  'not-found',
  'conflict',
]);

export const soapBinding: Binding = {
  name: 'soap',
  encode(frame: Frame): Uint8Array {
    const { t, ...fields } = frame as Frame & { readonly body?: unknown };
    const { body, code, message, ...header } = fields as Readonly<Record<string, unknown>>;
    const isFault = t === 'fault';
    const rest = isFault
      ? header
      : {
          ...header,
          ...(code !== undefined && { code }),
          ...(message !== undefined && { message }),
        };
    const text = envelope(
      `<${t} xmlns="${namespace}">${encodeXml(rest, 0)}</${t}>`,
      isFault
        ? soapFault(!senderFaults.has(String(code)), namespace, String(code), String(message))
        : body === undefined
          ? ''
          : `<body xmlns="${namespace}">${encodeXml(body, 0)}</body>`,
    );
    return Uint8Array.from(text, (letter) => letter.charCodeAt(0));
  },
  decode(bytes: Uint8Array): unknown {
    try {
      const { header, body } = readEnvelope(textOf(bytes));
      const of = header.find((block) => block.namespace === namespace)!;
      const [content] = body;
      const frame = { t: of.name, ...(decodeXml(of.children[0]!) as object) };
      if (of.name === 'fault') return { ...frame, ...faultIn(content!) };
      return content === undefined ? frame : { ...frame, body: decodeXml(content.children[0]!) };
    } catch {
      return undefined;
    }
  },
};

/** Decodes UTF-8 as a MessagePack string, because the kernel has no `TextDecoder`. */
function textOf(bytes: Uint8Array): string {
  const head = new Uint8Array(5);
  head[0] = 0xdb;
  new DataView(head.buffer).setUint32(1, bytes.length);
  return decodeWire(concatBytes([head, bytes])) as string;
}

function faultIn(fault: XmlElement) {
  const subcode = child(child(fault, 'Code')!, 'Subcode')!;
  return {
    code: child(subcode, 'Value')!.text.trim().replace(/^.*:/, ''),
    message: child(child(fault, 'Reason')!, 'Text')!.text,
  };
}

function encodeXml(value: unknown, depth: number): string {
  if (depth > depthMax) throw new Error('The value is nested too deeply for SOAP.');
  switch (typeof value) {
    case 'string':
      return notInXml.test(value)
        ? `<string units="${unitsOf(value)}"/>`
        : `<string>${escapeXml(value)}</string>`;
    case 'number':
      return `<number>${value}</number>`;
    case 'boolean':
      return `<boolean>${value}</boolean>`;
    case 'object':
      if (value === null) return '<null/>';
      if (value instanceof Uint8Array) return `<bytes>${hexOf(value)}</bytes>`;
      if (Array.isArray(value))
        return `<list>${value.map((one) => encodeXml(one ?? null, depth + 1)).join('')}</list>`;
      return `<map>${Object.entries(value)
        .filter(([, one]) => one !== undefined)
        .map(
          ([key, one]) => `<entry>${encodeXml(key, depth + 1)}${encodeXml(one, depth + 1)}</entry>`,
        )
        .join('')}</map>`;
    case 'bigint':
    case 'function':
    case 'symbol':
    case 'undefined':
      throw new Error(`SOAP cannot encode a ${typeof value}.`);
  }
}

const unitsOf = (text: string) =>
  Array.from({ length: text.length }, (_, at) => text.charCodeAt(at).toString(16)).join(' ');

function decodeXml({ name, text, attributes, children }: XmlElement): unknown {
  switch (name) {
    case 'string':
      return attributes['units'] === undefined
        ? text
        : attributes['units']
            .split(' ')
            .map((unit) => String.fromCharCode(Number.parseInt(unit, 16)))
            .join('');
    case 'number':
      return Number(text);
    case 'boolean':
      return text.trim() === 'true';
    case 'null':
      return null;
    case 'bytes':
      return bytesOfHex(text.trim().toLowerCase());
    case 'list':
      return children.map(decodeXml);
    case 'map':
      return Object.fromEntries(
        children.map(({ children: [key, value] }) => [decodeXml(key!), decodeXml(value!)]),
      );
    default:
      throw new Error(`Unknown element <${name}>.`);
  }
}
