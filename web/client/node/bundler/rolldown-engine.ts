// The bundler's engine in Node.
import { stripVTControlCharacters } from 'node:util';
import { rolldown, type InputOptions, type Plugin } from 'rolldown';
import {
  EngineError,
  type Chunk,
  type EngineRun,
  type ResolutionRules,
} from '../../bundler/host.ts';

export async function bundleWithRolldown(run: EngineRun): Promise<Chunk> {
  const { input, folder, resolution, define, inject } = run;
  let bundle;
  try {
    bundle = await rolldown({
      ...optionsFor(resolution),
      input,
      cwd: folder,
      transform: { inject, define },
      plugins: [...run.plugins] satisfies Plugin[],
      // The comments would show donors the paths on this machine.
      experimental: { attachDebugInfo: 'none' },
      onLog: () => undefined,
    });
    const { output } = await bundle.generate({
      dir: folder,
      format: 'es',
      sourcemap: 'hidden',
      sourcemapExcludeSources: true,
      codeSplitting: false,
      comments: { legal: true, annotation: false, jsdoc: false },
    });
    const [{ code, exports, map }] = output;
    return { code, exports, map: { sources: map?.sources ?? [], mappings: map?.mappings ?? '' } };
  } catch (error) {
    throw engineErrorOf(error);
  } finally {
    await bundle?.close();
  }
}

export function optionsFor({ isBrowser, conditions }: ResolutionRules): InputOptions {
  const conditionNames = [...conditions];
  return isBrowser
    ? { platform: 'browser', resolve: { conditionNames } }
    : { platform: 'neutral', resolve: { conditionNames, mainFields: ['module', 'main'] } };
}

function engineErrorOf(error: unknown): EngineError {
  const [first = error] = (error as { errors?: readonly unknown[] }).errors ?? [];
  const { message, id, loc } = first as Error & { id?: string; loc?: EngineError['place'] };
  const [firstLine = ''] = stripVTControlCharacters(message)
    .replace(/^\[\w+\] /, '')
    .split('\n');
  return new EngineError(firstLine, id, loc);
}
