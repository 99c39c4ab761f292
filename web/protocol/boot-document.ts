// Parses the boot document (public/boot.xml) into a plan: which drivers, bindings and services to
// start, in which order. Pure. Errors carry a line, a column and a reason for the page to show.
import { SaxesParser } from 'saxes';
import { failure, success, type Outcome } from '../lib/outcome.ts';

export const bootDocumentCharsMax = 64 * 1024;
const namesMax = 64;

export interface BootVocabulary {
  readonly drivers: readonly string[];
  readonly bindings: readonly string[];
  readonly services: readonly string[];
}

/** What a site's peers support. The server checks documents by it, without loading a kernel. */
export const siteVocabulary: BootVocabulary = {
  // 'webrtc' stands for the platform's transport, however that is implemented.
  drivers: ['webrtc'],
  bindings: ['msgpack', 'soap'],
  // All other services start without being listed.
  services: [
    'membership',
    'abuse',
    'groups',
    'resources',
    'blocks',
    'ledger',
    'queue',
    'executor',
    'scheduler',
  ],
};

export interface BootPlan {
  readonly drivers: readonly string[];
  /** Wire bindings in order of preference. Empty: the tab runs alone. */
  readonly bindings: readonly string[];
  /** In start order: dependencies first, otherwise as written. */
  readonly services: readonly string[];
}

class BootError extends Error {
  constructor(
    readonly offset: number,
    readonly reason: string,
  ) {
    super(reason);
  }
}

interface Tag {
  readonly name: string;
  /** Offset of its `<` in the document. */
  readonly offset: number;
  readonly attributes: Record<string, string>;
}

interface ListedEntry {
  readonly name: string;
  readonly needs: readonly string[];
  readonly offset: number;
}

/** The sections of `<lull>`, in their required order: each depends on those before it. */
const sections = [
  'security-manager',
  'uri-manager',
  'dispatcher',
  'drivers',
  'network-manager',
  'services',
] as const;
type Section = (typeof sections)[number];
const itemOf: {
  readonly [S in Section]?: { readonly tag: string; readonly attributes: readonly string[] };
} = {
  drivers: { tag: 'driver', attributes: ['name'] },
  'network-manager': { tag: 'binding', attributes: ['name'] },
  services: { tag: 'service', attributes: ['name', 'needs'] },
};

/** Faults: 'too-large', 'malformed'. The message gives the line, the column and the reason. */
export function parseBootDocument(text: string, supported: BootVocabulary): Outcome<BootPlan> {
  if (text.length > bootDocumentCharsMax)
    return failure(
      'too-large',
      `The boot document has more than ${bootDocumentCharsMax} characters.`,
    );
  try {
    return success(parsePlan(text, supported));
  } catch (error) {
    if (!(error instanceof BootError)) throw error;
    const { line, column } = positionOf(text, error.offset);
    return failure(
      'malformed',
      `Invalid boot document at line ${line}, column ${column}: ${error.reason}`,
    );
  }
}

/** Both count from 1. */
function positionOf(text: string, offset: number): { line: number; column: number } {
  const before = text.slice(0, Math.max(0, offset));
  const lines = before.split(/\r\n|\r|\n/);
  return { line: lines.length, column: (lines.at(-1) ?? '').length + 1 };
}

function parsePlan(text: string, supported: BootVocabulary): BootPlan {
  const found: Record<Section, ListedEntry[]> = {
    'security-manager': [],
    'uri-manager': [],
    dispatcher: [],
    drivers: [],
    'network-manager': [],
    services: [],
  };
  const open: Tag[] = [];
  const seen: Section[] = [];
  let tagOffset = 0;

  const enter = (tag: Tag) => {
    const parent = open.at(-1);
    open.push(tag);
    if (open.length === 1) {
      if (tag.name !== 'lull')
        throw new BootError(
          tag.offset,
          `The document must begin with <lull>, not with <${tag.name}>.`,
        );
      checkAttributes(tag, ['version']);
      if (tag.attributes['version'] !== '1')
        throw new BootError(tag.offset, 'Only version="1" of the boot document is supported.');
      return;
    }
    if (open.length === 2) return enterSection(tag);
    const section = parent?.name as Section;
    const item = itemOf[section];
    if (open.length > 3 || item === undefined || item.tag !== tag.name) {
      throw new BootError(tag.offset, `<${tag.name}> is not allowed inside <${parent?.name}>.`);
    }
    checkAttributes(tag, item.attributes);
    found[section].push(parseEntry(tag, section));
  };

  const enterSection = (tag: Tag) => {
    const section = sections.find((name) => name === tag.name);
    if (section === undefined)
      throw new BootError(
        tag.offset,
        `<${tag.name}> is not allowed inside <lull>. Expected one of: ${sections.join(', ')}.`,
      );
    checkAttributes(tag, []);
    if (seen.includes(section)) throw new BootError(tag.offset, `<${section}> appears twice.`);
    const later = seen.find((name) => sections.indexOf(name) > sections.indexOf(section));
    if (later !== undefined)
      throw new BootError(tag.offset, `<${section}> must come before <${later}>.`);
    seen.push(section);
  };

  const parseEntry = (tag: Tag, section: Section): ListedEntry => {
    const name = tag.attributes['name'];
    if (name === undefined || name === '')
      throw new BootError(tag.offset, `<${tag.name}> needs a name.`);
    if (found[section].some((other) => other.name === name))
      throw new BootError(tag.offset, `The ${tag.name} "${name}" is listed twice.`);
    if (found[section].length >= namesMax)
      throw new BootError(tag.offset, `At most ${namesMax} entries may be listed in <${section}>.`);
    const needs = (tag.attributes['needs'] ?? '').split(/\s+/).filter((need) => need !== '');
    const vocabulary =
      section === 'drivers'
        ? supported.drivers
        : section === 'network-manager'
          ? supported.bindings
          : supported.services;
    if (!vocabulary.includes(name))
      throw new BootError(tag.offset, `Unknown ${tag.name} "${name.slice(0, 64)}".`);
    return { name, needs, offset: tag.offset };
  };

  const parser = new SaxesParser<{ position: true; xmlns: false }>({
    position: true,
    xmlns: false,
  });
  parser.on('error', (error) => {
    throw new BootError(
      Math.max(0, parser.position - 1),
      `The document is not well formed: ${error.message.replace(/^[\d:]+\s*/, '')}`,
    );
  });
  parser.on('doctype', () => {
    throw new BootError(parser.position - 1, 'A document type is not allowed here.');
  });
  parser.on('processinginstruction', () => {
    throw new BootError(parser.position - 1, 'Processing instructions are not allowed here.');
  });
  parser.on('cdata', () => {
    throw new BootError(parser.position - 1, 'Text is not allowed here, only tags.');
  });
  parser.on('text', (run) => {
    if (run.trim() !== '')
      throw new BootError(
        parser.position - 1 - run.trimStart().length,
        `"${run.trim().slice(0, 40)}" is text, and only tags are allowed here.`,
      );
  });
  // The event fires after the name and the following character have been read.
  parser.on('opentagstart', ({ name }) => (tagOffset = parser.position - name.length - 2));
  parser.on('opentag', ({ name, attributes }) => enter({ name, offset: tagOffset, attributes }));
  parser.on('closetag', () => void open.pop());
  parser.write(text).close();

  for (const section of ['security-manager', 'uri-manager', 'dispatcher', 'services'] as const) {
    if (!seen.includes(section)) throw new BootError(text.length, `<${section}/> is missing.`);
  }
  const binding = found['network-manager'][0];
  if (binding !== undefined && found.drivers.length === 0) {
    throw new BootError(
      binding.offset,
      `The binding "${binding.name}" needs a driver, but none is listed.`,
    );
  }
  return {
    drivers: found.drivers.map(({ name }) => name),
    bindings: found['network-manager'].map(({ name }) => name),
    services: sortByDependencies(found.services),
  };
}

function checkAttributes(tag: Tag, allowed: readonly string[]): void {
  const unexpected = Object.keys(tag.attributes).find((name) => !allowed.includes(name));
  if (unexpected !== undefined)
    throw new BootError(tag.offset, `<${tag.name}> has no attribute "${unexpected}".`);
}

/** Topological sort, depth first in document order. `path` is used to report a cycle. */
function sortByDependencies(services: readonly ListedEntry[]): string[] {
  const byName = new Map(services.map((service) => [service.name, service]));
  const done: string[] = [];
  const path: string[] = [];
  const visit = (service: ListedEntry) => {
    if (done.includes(service.name)) return;
    if (path.includes(service.name)) {
      const cycle = [...path.slice(path.indexOf(service.name)), service.name].join(' needs ');
      throw new BootError(service.offset, `Circular dependency between services: ${cycle}.`);
    }
    path.push(service.name);
    for (const need of service.needs) {
      const needed = byName.get(need);
      if (needed === undefined)
        throw new BootError(
          service.offset,
          `The service "${service.name}" needs "${need}", which is not listed.`,
        );
      visit(needed);
    }
    path.pop();
    done.push(service.name);
  };
  services.forEach(visit);
  return done;
}
