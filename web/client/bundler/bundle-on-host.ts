// Bundles a job's module with all its imports, because the sandbox has no file system or network to
// load them from.
import { withTaskAt } from '../../data/text/code/task-passing.ts';
import { checkModule } from '../api/check-module.ts';
import { badInput, LullError } from '../sdk/errors.ts';
import type { Builder, BuiltBundle, BundleOptions } from './build-bundle.ts';
import { mayNeedPolyfills } from '../../data/text/code/global-shims.ts';

export interface Bundle extends Omit<BuiltBundle, 'calledText' | 'ownCode'> {
  /**
   * Returns the code as a job runs it, with the task passed only to a parameter that is meant for it.
   * @throws LullError 'bad-input' if items could get wrong results
   */
  readonly jobCode: () => string;
}

/**
 * `file` is a real, absolute path. `text` is its content, and is sent unchanged if it needs nothing
 * else.
 * @throws LullError 'bad-input' for an import that cannot be resolved, or cannot work in the sandbox
 */
export async function bundleOnHost(
  loadBuilder: () => Promise<Builder>,
  file: string,
  text: string,
  options: BundleOptions,
): Promise<Bundle> {
  const { calledText, ownCode, ...bundle } = await bundleOf(loadBuilder, file, text, options);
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

async function bundleOf(
  loadBuilder: () => Promise<Builder>,
  file: string,
  text: string,
  options: BundleOptions,
): Promise<BuiltBundle> {
  const plain = {
    code: text,
    assets: {},
    ownFiles: [file],
  };
  const isCommonJs = /\bexports\b/.test(text) && !/(?:^|[;}])\s*export\b/m.test(text);
  const mustChange =
    options.spreadsItems === true ||
    options.exportName !== undefined ||
    isCommonJs ||
    /\.([cm]?ts|[jt]sx)$/.test(file);
  if (!mustChange && !/\b(import|from|require)\b/.test(text) && !mayNeedPolyfills(text))
    return plain;
  // It is loaded this late, because most modules import nothing.
  const buildBundle = await loadBuilder();
  const build = (kind: 'browser' | 'portable') =>
    buildBundle(file, text, { ...options, mustChange, build: kind });
  try {
    return (await build('browser')) ?? plain;
  } catch (error) {
    // A failed download must not change which build a job gets.
    if (!(error instanceof LullError)) throw error;
    // A package's build for browsers may need a page, or lack exports, while its other one works.
    const portable = await build('portable').catch(() => undefined);
    if (portable === undefined) throw error;
    return portable;
  }
}
