// SOAP 1.2 envelopes as text, and any such text as plain elements. What Lull writes is ASCII, so that every parser reads the same.
import { SaxesParser } from 'saxes';

export const soapNamespace = 'http://www.w3.org/2003/05/soap-envelope';
const depthMax = 100;

export interface XmlElement {
  /** Without prefix. */
  readonly name: string;
  readonly namespace: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  /** All of it that stands directly in the element. */
  readonly text: string;
}

/** For text and for attributes in double quotes: also what parsers would change, such as the end of a line. */
export const escaped = (text: string): string => text.replaceAll(/[<>&"]|[^ -~]/gu, (letter) => `&#${letter.codePointAt(0)};`);

export const envelope = (header: string, body: string): string =>
  `<?xml version="1.0"?><env:Envelope xmlns:env="${soapNamespace}">${header === '' ? '' : `<env:Header>${header}</env:Header>`}<env:Body>${body}</env:Body></env:Envelope>`;

/** `isOurs`: whoever reads it could not have helped it. `code` is one word, in the namespace of what is spoken. */
export const soapFault = (isOurs: boolean, namespace: string, code: string, message: string): string =>
  `<env:Fault><env:Code><env:Value>env:${isOurs ? 'Receiver' : 'Sender'}</env:Value><env:Subcode><env:Value xmlns:l="${namespace}">l:${code}</env:Value></env:Subcode></env:Code><env:Reason><env:Text xml:lang="en">${escaped(message)}</env:Text></env:Reason></env:Fault>`;

/** `namespace` is that of the document's root. */
export class VersionMismatchError extends Error {
  constructor(readonly namespace: string) {
    super('This is no SOAP 1.2 envelope.');
  }
}

/** The blocks of the header and of the body. @throws Error with a sentence for what is no SOAP 1.2 */
export function readEnvelope(text: string): { readonly header: readonly XmlElement[]; readonly body: readonly XmlElement[] } {
  const root = readXml(text);
  if (root.name !== 'Envelope' || root.namespace !== soapNamespace) throw new VersionMismatchError(root.namespace);
  const [header, body] = ['Header', 'Body'].map((name) => child(root, name)?.children);
  if (body === undefined) throw new Error('The envelope has no body.');
  return { header: header ?? [], body };
}

export const child = (element: XmlElement, name: string): XmlElement | undefined => element.children.find((one) => one.name === name);

interface Open {
  name: string;
  namespace: string;
  attributes: Record<string, string>;
  children: Open[];
  text: string;
}

function readXml(text: string): XmlElement {
  const around: Open[] = [{ name: '', namespace: '', attributes: {}, children: [], text: '' }];
  const parser = new SaxesParser<{ xmlns: true }>({ xmlns: true });
  parser.on('error', (error) => {
    throw new Error(`This is no XML: ${error.message.replace(/^[\d:]+\s*/, '')}`);
  });
  parser.on('doctype', () => {
    throw new Error('SOAP has no document type.');
  });
  parser.on('opentag', ({ local, uri, attributes }) => {
    if (around.length > depthMax) throw new Error('This is nested too deeply.');
    const found = Object.fromEntries(Object.values(attributes).map((one) => [one.local, one.value]));
    const element: Open = { name: local, namespace: uri, attributes: found, children: [], text: '' };
    around.at(-1)!.children.push(element);
    around.push(element);
  });
  parser.on('closetag', () => void around.pop());
  parser.on('text', (run) => void (around.at(-1)!.text += run));
  parser.on('cdata', (run) => void (around.at(-1)!.text += run));
  parser.write(text).close();
  return around[0]!.children[0]!;
}
