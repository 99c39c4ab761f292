// Streams selected elements of an XML document, so that a large sheet is never one tree in memory.
import { SaxesParser } from 'saxes';

/** Its name has no namespace prefix: writers choose their own. */
export interface XmlElement {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: XmlElement[];
  text: string;
}

const chunkBytes = 16_384;

export const childOf = (parent: XmlElement, name: string): XmlElement | undefined =>
  parent.children.find((child) => child.name === name);

export const isTrue = (value: string | undefined): boolean => /^(?:1|true)$/i.test(value ?? '');

/** The outermost elements that have one of the names. @throws Error if the XML is malformed */
export function* xmlElements(bytes: Uint8Array, names: readonly string[]): Generator<XmlElement> {
  const open: XmlElement[] = [];
  const complete: XmlElement[] = [];
  const addText = (text: string) => {
    if (open.length > 0) open.at(-1)!.text += text;
  };
  const parser = new SaxesParser();
  parser.on('text', addText);
  parser.on('cdata', addText);
  parser.on('opentag', ({ name: qualified, attributes }) => {
    const name = qualified.slice(qualified.indexOf(':') + 1);
    if (open.length > 0 || names.includes(name))
      open.push({ name, attributes, children: [], text: '' });
  });
  parser.on('closetag', () => {
    const element = open.pop();
    if (element === undefined) return;
    const siblings = open.at(-1)?.children ?? complete;
    // A vendor's extension comes with standard markup to use in its place.
    if (element.name === 'AlternateContent')
      siblings.push(...(childOf(element, 'Fallback')?.children ?? []));
    else siblings.push(element);
  });

  const decoder = new TextDecoder(xmlEncoding(bytes), { fatal: true });
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    parser.write(decoder.decode(bytes.subarray(at, at + chunkBytes), { stream: true }));
    yield* complete.splice(0);
  }
  parser.close();
}

/** A document starts with a byte-order mark or with "<". */
function xmlEncoding([first, second]: Uint8Array): string {
  if (first === 0xfe || first === 0) return 'utf-16be';
  return first === 0xff || second === 0 ? 'utf-16le' : 'utf-8';
}
