// Bundles a job's module with all its imports, because the sandbox has no file system or network to
// load them from.
import { basename, extname } from 'node:path';
import { withTaskAt } from '../../../data/text/code/task-passing.ts';
import { badInput } from '../../sdk/errors.ts';
import type { BuiltBundle, BundledModule, BundleOptions } from './build-bundle.ts';
import { mayNeedPolyfills } from './polyfills.ts';

export type { BundledModule };

/**
 * `text` is the content of `file`, and is sent unchanged if it needs nothing else.
 * @throws LullError 'bad-input' for an import that cannot be resolved, or cannot work in the sandbox
 */
export async function bundleModule(
  file: string,
  text: string,
  options: BundleOptions = {},
): Promise<BundledModule> {
  const [{ calledText, ownCode, ...bundle }, { checkModule }] = await Promise.all([
    bundleOf(file, text, options),
    import('../../api/check-module.ts'),
  ]);
  const { exportName, spreadsItems = false } = options;
  const jobCode = () => {
    const role = spreadsItems ? 'call' : 'item';
    const { refusals, taskPositions } = checkModule(bundle.code, role, {
      exportName,
      text: calledText,
      ownCode,
    });
    if (refusals.length > 0) throw badInput(refusals.join('\n'));
    return withTaskAt(bundle.code, taskPositions, spreadsItems);
  };
  return { ...bundle, jobCode };
}

async function bundleOf(file: string, text: string, options: BundleOptions): Promise<BuiltBundle> {
  const plain = {
    code: text,
    assets: {},
    mapStack: (stack: string) => stack.replaceAll(/\bcode(?=:\d+:\d+)/g, () => basename(file)),
  };
  const isCommonJs = /\bexports\b/.test(text) && !/(?:^|[;}])\s*export\b/m.test(text);
  const mustChange =
    options.spreadsItems === true ||
    options.exportName !== undefined ||
    isCommonJs ||
    /^\.([cm]?ts|[jt]sx)$/.test(extname(file));
  if (!mustChange && !/\b(import|from|require)\b/.test(text) && !mayNeedPolyfills(text))
    return plain;
  // Loaded lazily, because most modules import nothing.
  const { buildBundle } = await import('./build-bundle.ts');
  const build = (kind: 'browser' | 'portable') =>
    buildBundle(file, text, { ...options, mustChange, build: kind });
  try {
    return (await build('browser')) ?? plain;
  } catch (error) {
    // A package's build for browsers may need a page, or lack exports, while its other one works.
    const portable = await build('portable').catch(() => undefined);
    if (portable === undefined) throw error;
    return portable;
  }
}
