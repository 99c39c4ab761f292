// The Vitest environment of the pages' tests: Node with a simulated DOM.
import { builtinEnvironments, type Environment } from 'vitest/runtime';

/** Stands in for a canvas context and a path, which charts need and happy-dom lacks. */
function drawsNothing(): object {
  return new Proxy({}, { get: () => () => ({ width: 0 }) });
}

export default {
  name: 'pages',
  // The kernels behind the pages read files, which a build for the browser would turn into assets.
  viteEnvironment: 'ssr',
  async setup(global, options) {
    // Node's own are closer to a browser's than happy-dom's.
    const native = { Blob, File, URL, AbortController, AbortSignal };
    // Node 25 has these too, and Vitest would keep them. Its localStorage needs a file.
    for (const name of ['localStorage', 'sessionStorage']) Reflect.deleteProperty(global, name);
    const environment = await builtinEnvironments['happy-dom'].setup(global, options);
    Object.assign(global, native, { Path2D: drawsNothing });
    Object.assign(HTMLCanvasElement.prototype, { getContext: drawsNothing });
    return environment;
  },
} satisfies Environment;
