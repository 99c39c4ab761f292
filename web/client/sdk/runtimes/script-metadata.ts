// Reads and edits the block of comments in which a Python script names its packages (PEP 723).
import { parse, TomlError } from 'smol-toml';
import * as v from 'valibot';
import { clausesOf, satisfies } from './python-version.ts';
import { WheelError } from './read-wheel.ts';
import { appliesOnDonors, packageName, parseRequirement, type Requirement } from './requirement.ts';

export interface ScriptMetadata {
  /** Its dependencies that apply on donors. */
  readonly requirements: readonly Requirement[];
  /** It tells uv to look elsewhere, so its names may mean other packages than on the site's index. */
  readonly hasOwnSources: boolean;
}

/** Unlike the standard's pattern, this one ends at the first closing line, and allows spaces after it. */
const block = /^# \/\/\/ script[ \t]*\r?\n((?:#.*\r?\n)*?)# \/\/\/[ \t]*$/gm;
const opening = /^# \/\/\/ script[ \t]*$/gm;

const schema = v.object({
  dependencies: v.optional(v.array(v.string()), []),
  'requires-python': v.optional(v.string(), ''),
  tool: v.optional(v.object({ uv: v.optional(v.record(v.string(), v.unknown())) })),
});
const sourceSettings = ['sources', 'index', 'index-url', 'extra-index-url', 'find-links'];

const invalid = (problem: string) => new WheelError(`The "# /// script" block ${problem}`);

/**
 * `code` may be a job's code and its reduce step, each with a block.
 * @throws WheelError if a block is invalid, or asks for another Python than `python`
 */
export function scriptMetadataOf(code: string, python: string): ScriptMetadata {
  const blocks = blocksIn(code);
  if (blocks.length < (code.match(opening)?.length ?? 0))
    throw invalid('is not closed. Start each of its lines with "#", and end it with "# ///".');
  for (const { 'requires-python': versions } of blocks)
    if (!fitsPython(python, versions))
      throw invalid(
        `requires Python ${versions}, but donors run ${python}. Change requires-python.`,
      );
  return {
    requirements: blocks
      .flatMap(({ dependencies }) => dependencies)
      .flatMap((text) => requirementOnDonors(text, python))
      // The sandbox provides `lull` itself.
      .filter(({ name }) => name !== 'lull'),
    hasOwnSources: blocks.some(({ tool }) => sourceSettings.some((key) => tool?.uv?.[key])),
  };
}

export const hasScriptMetadata = (code: string): boolean => code.search(opening) >= 0;

/** Whether no dependency of the script, whatever its marker, excludes this version of a package. */
export function allowsVersion(code: string, name: string, version: string): boolean {
  try {
    return blocksIn(code)
      .flatMap(({ dependencies }) => dependencies.map(parseRequirement))
      .every((one) => one.name !== packageName(name) || satisfies(version, one.versions));
  } catch {
    // `scriptMetadataOf` reports an invalid block.
    return true;
  }
}

const blocksIn = (code: string) =>
  [...code.matchAll(block)].map(([, comments]) => contentOf(comments!));

/** People write `==3.14` for any release of 3.14. */
const fitsPython = (python: string, versions: string): boolean =>
  [python, python.split('.', 2).join('.')].some((one) => satisfies(one, versions));

function contentOf(comments: string): v.InferOutput<typeof schema> {
  try {
    return v.parse(schema, parse(comments.replaceAll(/^# ?/gm, '')));
  } catch (error) {
    const where = error instanceof TomlError ? ` in its line ${error.line + 1}` : '';
    throw invalid(
      `is invalid${where}. Name packages like this: # dependencies = ["pypdf", "pint>=0.24"]`,
    );
  }
}

function requirementOnDonors(text: string, python: string): Requirement[] {
  try {
    const one = parseRequirement(text);
    if (clausesOf(one.versions)) return appliesOnDonors(one, python) ? [one] : [];
  } catch {
    // Reported below.
  }
  throw invalid(
    `has an invalid dependency, "${text}". Write a name, or add a version as in "pint==0.24".`,
  );
}

/** Adds a package to the script's block, which it creates if there is none. */
export function withDependency(code: string, name: string): string {
  const [found] = code.matchAll(block);
  const line = `# dependencies = ["${name}"]\n`;
  // Python looks for a shebang and an encoding only in the first lines.
  if (found === undefined)
    return code.replace(/^(?:#!.*\n)?(?:#.*coding[:=].*\n)?/, `$&# /// script\n${line}# ///\n`);
  const list = /^#\s*["']?dependencies["']?\s*=\s*\[([ \t]*[\]\r\n])?/m;
  const edited = list.test(found[0])
    ? found[0].replace(list, (start, rest = '') => {
        if (rest.endsWith(']')) return `${start.slice(0, -rest.length)}"${name}"]`;
        return rest === ''
          ? `${start}"${name}", `
          : `${start.trimEnd()}\n#   "${name}",${rest.at(-1)}`;
      })
    : found[0].replace('\n', `\n${line}`);
  return code.slice(0, found.index) + edited + code.slice(found.index + found[0].length);
}
