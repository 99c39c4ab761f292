declare module 'virtual:task-runtime' {
  /** The Worker's trusted part, as a classic script. */
  export const taskRuntime: string;
}

declare module 'virtual:site-files' {
  /** Paths of the built site's assets whose names carry a hash. */
  export const files: readonly string[];
  /** Changes whenever an asset does. */
  export const version: string;
}

declare module 'pyodide/pyodide.asm.mjs' {
  import type { loadPyodide } from 'pyodide';
  const createPyodideModule: NonNullable<
    NonNullable<Parameters<typeof loadPyodide>[0]>['createPyodideModule']
  >;
  export default createPyodideModule;
}

declare module '*.py?raw' {
  const source: string;
  export default source;
}
