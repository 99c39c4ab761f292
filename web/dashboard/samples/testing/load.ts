import { compileModule } from '../../../data/text/code/lazy-compiler.ts';

/** Loads a sample's code as the sandbox does: as an isolated module. */
export async function load<F>(code: string): Promise<F> {
  const module: unknown = await import(
    /* @vite-ignore */ `data:text/javascript;charset=utf-8,${encodeURIComponent(await compileModule(code))}`
  );
  return (module as { default: F }).default;
}
