// Translates places in a bundle to places in its source files.
import { originalPositionFor, TraceMap } from '@jridgewell/trace-mapping';

/** The part of a source map that places need. Sources are relative to the entry's folder. */
export interface SourceMap {
  readonly sources: readonly string[];
  readonly mappings: string;
}

interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

const codeLocation = /\bcode:(\d+):(\d+)/g;
/** Decoding takes a while, and only errors need it. */
const decoded = new WeakMap<SourceMap, TraceMap>();

function placeAt(map: SourceMap, line: string, column: string): Place | undefined {
  // Donors write the stacks, and may name any line.
  if (Number(line) < 1) return undefined;
  if (!decoded.has(map)) decoded.set(map, new TraceMap({ ...map, version: 3, names: [] }));
  const found = originalPositionFor(decoded.get(map)!, {
    line: Number(line),
    column: Math.max(0, Number(column) - 1),
  });
  // Generated code has no source.
  if (!found.source || found.source.includes('lull:')) return undefined;
  return { file: found.source.replace(/\?.*/, ''), line: found.line, column: found.column + 1 };
}

/** The source files of a stack trace from the sandbox, innermost first. */
export const filesOfStack = (stack: string, map: SourceMap): string[] =>
  [...stack.matchAll(codeLocation)].flatMap(
    ([, line, column]) => placeAt(map, line!, column!)?.file ?? [],
  );

/** Replaces each `code:line:column` in a stack trace from the sandbox by its place in the source. */
export const mapStack = (stack: string, map: SourceMap): string =>
  stack.replaceAll(codeLocation, (before, line: string, column: string) => {
    const place = placeAt(map, line, column);
    return place ? `${place.file}:${place.line}:${place.column}` : before;
  });
