// A bundle from the form carries its user's files and its lock in its source map. Only bundling
// them again could confirm that, so a page must present them as the submitter's claim.
import * as v from 'valibot';
import { emptyLock, lockSchema, type Lock } from '../../packages/npm-lock.ts';
import { attachedMapOf, attachMap, type ModuleFile } from './attached-source.ts';

export interface BundleSource {
  /** The entry point comes first. */
  readonly files: readonly [ModuleFile, ...ModuleFile[]];
  /** The places in `files`, as a source map encodes them. */
  readonly mappings: string;
  readonly lock: Lock;
  /** The paths of the shared files that the bundler has added to the job. */
  readonly assets: readonly string[];
}

const texts = v.array(v.string());
const mapSchema = v.object({
  sources: texts,
  sourcesContent: texts,
  mappings: v.string(),
  x_lull: v.optional(v.object({ lock: lockSchema, assets: texts })),
});

/** Stored jobs of several files may begin like this, and lack `x_lull`. */
const linkedCodeStart = 'const files = {\n';

export const attachBundleSource = (
  code: string,
  { files, mappings, lock, assets }: BundleSource,
): string => attachMap(code, files, { mappings, x_lull: { lock, assets } });

/** Returns undefined for any other code, even if another tool has given it a source map. */
export function bundleSourceOf(code: string): BundleSource | undefined {
  const parsed = v.safeParse(mapSchema, attachedMapOf(code));
  if (!parsed.success) return undefined;
  const { sources, sourcesContent, mappings, x_lull: own } = parsed.output;
  const isLinked = code.startsWith(linkedCodeStart) && sources.length > 1;
  const [entry, ...others] = sources.map((path, at) => ({ path, text: sourcesContent[at] ?? '' }));
  if (entry === undefined || (own === undefined && !isLinked)) return undefined;
  return { files: [entry, ...others], mappings, lock: emptyLock, assets: [], ...own };
}
