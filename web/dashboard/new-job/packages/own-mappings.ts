import {
  decodedMappings,
  encodedMappings,
  TraceMap,
  type SourceMapSegment,
} from '@jridgewell/trace-mapping';
import type { SourceMap } from '../../../client/bundler/source-map.ts';
import type { ModuleFile } from '../../../data/text/code/attached-source.ts';
import { parsedCharsMax } from '../draft/code-validation.ts';

/**
 * Returns a bundle's mappings with `files` as its only sources. Every donor downloads them, and
 * those of packages and libraries would take megabytes.
 */
export function mappingsOf(files: readonly ModuleFile[], map: SourceMap): string {
  const indices = map.sources.map((source) =>
    files.findIndex(({ path, text }) => path === source && text.length <= parsedCharsMax),
  );
  const empty = { version: 3 as const, sources: [], names: [] };
  const ownSegment = ([column, source, ...place]: SourceMapSegment): SourceMapSegment => {
    const index = indices[source ?? -1] ?? -1;
    return index < 0 ? [column] : [column, index, place[0]!, place[1]!];
  };
  const lines = decodedMappings(new TraceMap({ ...empty, mappings: map.mappings }))
    .map((line) => line.map(ownSegment))
    .map((line) => (line.some(({ length }) => length > 1) ? line : []));
  return encodedMappings(new TraceMap({ ...empty, mappings: lines }));
}
