// Pyodide's options, both for making the snapshot and for starting from it.
import type { loadPyodide } from 'pyodide';

export const pythonOptions: NonNullable<Parameters<typeof loadPyodide>[0]> = {
  // Wheels come with the job, so the lock file is empty. Pyodide refuses to start unless the ABI
  // version matches its build.
  lockFileContents: '{"info":{"abi_version":"2026_0"},"packages":{}}',
  // The order of a set of strings must not depend on the build that made the snapshot.
  env: { PYTHONHASHSEED: '0', MPLBACKEND: 'module://lull_matplotlib' },
  convertNullToNone: true,
};
