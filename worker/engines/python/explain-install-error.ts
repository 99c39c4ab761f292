import { LoadError } from '../../item/describe-error.ts';

/**
 * Emscripten's loader passes a library's inline JavaScript to `eval`, which the sandbox forbids.
 * Pyodide keeps only the text of that error.
 */
export function explainInstallError(error: unknown, fileName: string): unknown {
  if (!String(error).includes('EvalError')) return error;
  return new LoadError(
    `${fileName} has a compiled module with inline JavaScript (EM_JS or EM_ASM), which donors do not run. Use a build without it, or remove that module from the wheel.`,
  );
}
