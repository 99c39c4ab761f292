// Writes and parses SOAP 1.2 envelopes. Output is pure ASCII, so that every parser reads it the
// same way.
import { SaxesParser } from 'saxes';

export const soapNamespace = 'http://www.w3.org/2003/05/soap-envelope';
const depthMax = 100;

export interface XmlElement {
  /** Without prefix. */
  readonly name: string;
  readonly namespace: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  /** The element's own text, without that of its children. */
  readonly text: string;
}

/** Characters that XML cannot represent, even when escaped. */
export const notInXml = /[^\t\n\r -\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/u;

/**
 * Escapes text and double-quoted attributes, including characters that parsers would normalise,
 * such as line ends.
 */
export const escapeXml = (text: string): string =>
  text.replaceAll(/[<>&"]|[^ -~]/gu, (letter) => `&#${letter.codePointAt(0)};`);

export const envelope = (header: string, body: string): string =>
  `<?xml version="1.0"?><env:Envelope xmlns:env="${soapNamespace}">${header === '' ? '' : `<env:Header>${header}</env:Header>`}<env:Body>${body}</env:Body></env:Envelope>`;

/** `isReceiverFault`: the sender is not to blame. `code` is a subcode in `namespace`. */
export const soapFault = (
  isReceiverFault: boolean,
  namespace: string,
  code: string,
  message: string,
): string =>
  `<env:Fault><env:Code><env:Value>env:${isReceiverFault ? 'Receiver' : 'Sender'}</env:Value><env:Subcode><env:Value xmlns:l="${namespace}">l:${code}</env:Value></env:Subcode></env:Code><env:Reason><env:Text xml:lang="en">${escapeXml(message.split(notInXml).join('\uFFFD'))}</env:Text></env:Reason></env:Fault>`;

/** `namespace` is that of the document's root. */
export class VersionMismatchError extends Error {
  constructor(readonly namespace: string) {
    super('The document is not a SOAP 1.2 envelope.');
  }
}

/**
 * The header and body blocks.
 * @throws Error with a message for the user if the text is not a SOAP 1.2 envelope
 */
export function readEnvelope(text: string): {
  readonly header: readonly XmlElement[];
  readonly body: readonly XmlElement[];
} {
  const root = readXml(text);
  if (root.name !== 'Envelope' || root.namespace !== soapNamespace)
    throw new VersionMismatchError(root.namespace);
  const [header, body] = ['Header', 'Body'].map((name) => child(root, name)?.children);
  if (body === undefined) throw new Error('The envelope has no body.');
  return { header: header ?? [], body };
}

export const child = (element: XmlElement, name: string): XmlElement | undefined =>
  element.children.find((one) => one.name === name);

interface MutableElement {
  name: string;
  namespace: string;
  attributes: Record<string, string>;
  children: MutableElement[];
  text: string;
}

function readXml(text: string): XmlElement {
  const stack: MutableElement[] = [
    { name: '', namespace: '', attributes: {}, children: [], text: '' },
  ];
  const parser = new SaxesParser<{ xmlns: true }>({ xmlns: true });
  parser.on('error', (error) => {
    throw new Error(`Invalid XML: ${error.message.replace(/^[\d:]+\s*/, '')}`);
  });
  parser.on('doctype', () => {
    throw new Error('A SOAP message must not contain a DOCTYPE.');
  });
  parser.on('opentag', ({ local, uri, attributes }) => {
    if (stack.length > depthMax) throw new Error('The XML is nested too deeply.');
    const found = Object.fromEntries(
      Object.values(attributes).map((one) => [one.local, one.value]),
    );
    const element: MutableElement = {
      name: local,
      namespace: uri,
      attributes: found,
      children: [],
      text: '',
    };
    stack.at(-1)!.children.push(element);
    stack.push(element);
  });
  parser.on('closetag', () => void stack.pop());
  parser.on('text', (run) => void (stack.at(-1)!.text += run));
  parser.on('cdata', (run) => void (stack.at(-1)!.text += run));
  parser.write(text).close();
  return stack[0]!.children[0]!;
}
