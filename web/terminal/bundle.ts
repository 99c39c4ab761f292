// The module that a job runs, in one piece with all that it imports: the sandbox has neither files nor a network to fetch them from.
import { realpath } from 'node:fs/promises';
import { SourceMap } from 'node:module';
import { basename, dirname, extname, join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { OutputChunk, Plugin } from 'rolldown';
import { kept } from '../../worker/scrub.ts';
import { Assets, entryWithStandIns, moduleUrl } from './assets.ts';
import { UsageError } from './commands/definition.ts';
import { thrownByLoading } from './first-load.ts';
import { Imports } from './imports.ts';

export interface Module {
  readonly code: string;
  /** Files that the code loads at run time: where they are, by their paths in the job. */
  readonly assets: Readonly<Record<string, string>>;
  /** A stack from the sandbox, with the places in the files that people wrote. */
  located(stack: string): string;
}

/** As the SDK has it. */
const codeBytesMax = 4 * 2 ** 20;
const mib = (bytes: number) => (bytes / 2 ** 20).toFixed(1);
const placeInCode = /\bcode:(\d+):(\d+)/g;
const isTypeScript = (file: string) => /^\.([cm]?ts|[jt]sx)$/.test(extname(file));

/**
 * `text`: what is in `file`. It is sent as it is where it imports nothing. `shared`: the paths of the job's shared files; absent for
 * code that cannot read any.
 * @throws UsageError for what cannot be found, or cannot work in the sandbox
 */
export async function moduleOf(file: string, text: string, shared?: readonly string[]): Promise<Module> {
  const plain = { code: text, assets: {}, located: (stack: string) => stack.replaceAll(placeInCode, `${basename(file)}:$1:$2`) };
  if (!isTypeScript(file) && !/\b(import|from|require|fetch|Worker)\b/.test(text)) return plain;
  const entry = await realpath(file);
  const folder = dirname(entry);
  const imports = new Imports(folder);
  const assets = shared && new Assets(entry, shared);
  const plugins = [...(assets ? [assets.plugin] : []), imports.plugin];
  const first = await bundled(entry, entry, text, plugins);
  const hasAssets = assets?.settle(first.code) === true;
  if (!isTypeScript(file) && imports.areNone && !hasAssets) return plain;
  // Before the second pass, which meets again what tree shaking removes.
  const files = hasAssets ? assets.files : {};
  const { code, map } = hasAssets ? await bundled(entryWithStandIns, entry, text, plugins) : first;

  const origins = new SourceMap({ ...map!, sourceRoot: '', sourcesContent: [] });
  const placeOf = (line: number, column: number) => {
    const found = origins.findEntry(line - 1, column - 1);
    if (!('originalSource' in found)) return undefined;
    return { file: join(folder, found.originalSource), line: found.originalLine + 1, column: found.originalColumn + 1 };
  };
  if (Buffer.byteLength(code) > codeBytesMax)
    throw new UsageError(
      `${basename(file)} has ${mib(Buffer.byteLength(code))} MiB with all it imports, and code may have ${mib(codeBytesMax)}.`,
    );
  const thrown = await thrownByLoading(code);
  if (thrown !== undefined && imports.refuses(thrown.message)) throw new UsageError(thrown.message);
  // Anything else the sandbox may take otherwise than this Node.
  const [, name] = /^(\w+) is not defined$/.exec(thrown?.message ?? '') ?? [];
  if (name !== undefined && !kept.has(name)) {
    const user = imports.userOf(placeOf(thrown!.line, thrown!.column)?.file ?? entry);
    throw new UsageError(`${user} uses "${name}" while it loads: jobs run in a Worker of a browser, without page, files and network.`);
  }
  return {
    code,
    assets: files,
    located: (stack) =>
      stack.replaceAll(placeInCode, (before, line: string, column: string) => {
        const place = placeOf(Number(line), Number(column));
        return place === undefined ? before : `${relative(folder, place.file)}:${place.line}:${place.column}`;
      }),
  };
}

async function bundled(input: string, entry: string, text: string, plugins: readonly Plugin[]): Promise<OutputChunk> {
  // Only now: most modules import nothing.
  const { rolldown } = await import('rolldown');
  try {
    const bundle = await rolldown({
      input,
      cwd: dirname(entry),
      platform: 'browser',
      // Packages expect this of whoever bundles them.
      transform: {
        define: {
          'process.env.NODE_ENV': '"production"',
          global: 'globalThis',
          ...(input === entryWithStandIns && { 'import.meta.url': JSON.stringify(moduleUrl) }),
        },
      },
      plugins: [{ name: 'lull:entry', load: (id) => (id === entry ? text : undefined) }, ...plugins],
      onLog: () => undefined,
    });
    const { output } = await bundle.generate({ dir: dirname(entry), format: 'es', sourcemap: 'hidden', codeSplitting: false });
    await bundle.close();
    return output[0];
  } catch (error) {
    const [first = error] = (error as { errors?: readonly unknown[] }).errors ?? [];
    const { message, id = entry, loc } = first as { message: string; id?: string; loc?: { line: number; column: number } };
    const [sentence] = stripVTControlCharacters(message)
      .replace(/^\[\w+\] /, '')
      .split('\n');
    throw new UsageError(`${relative('', id)}${loc === undefined ? '' : `:${loc.line}:${loc.column + 1}`}: ${sentence}`);
  }
}
