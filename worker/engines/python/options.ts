// What a Python is started with: the one whose memory becomes the snapshot, and each that starts from it.
import type { loadPyodide } from 'pyodide';

export const pythonOptions: NonNullable<Parameters<typeof loadPyodide>[0]> = {
  // Wheels come with the job, so Pyodide knows of none. It refuses to start if this is not the number of its own build.
  lockFileContents: '{"info":{"abi_version":"2026_0"},"packages":{}}',
  // The order of a set of strings must not depend on the build that made the snapshot.
  env: { PYTHONHASHSEED: '0', MPLBACKEND: 'module://lull_matplotlib' },
  convertNullToNone: true,
};
