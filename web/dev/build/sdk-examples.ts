/// <reference types="node" />
// Extracts the examples of the manual for the site's examples page, so that it shows the same code
// that the tests run.
import { readFileSync } from 'node:fs';
import { transform } from 'sucrase';
import type { SdkExample } from 'virtual:sdk-examples';

export const sdkExamples = (): SdkExample[] =>
  [
    'guides/javascript',
    'reference/sdk',
    'reference/python-jobs',
    'reference/programs',
    'reference/cli',
    'reference/http',
  ].flatMap((page) =>
    examplesIn(readFileSync(new URL(`../../../docs/${page}.md`, import.meta.url), 'utf8')),
  );

/**
 * Titles each example by its heading, numbered from the second on. Skips blocks that do not run in a
 * page or a shell (`js file=...`, `ts node`), and removes types, which pages do not take.
 */
export function examplesIn(text: string): SdkExample[] {
  const found: SdkExample[] = [];
  let title = 'A whole page';
  let nth = 0;
  for (const [, heading, language, code] of text.matchAll(
    /^## (.*)$|^```(html|js|ts|sh)\n([\s\S]*?)^```$/gm,
  )) {
    if (heading !== undefined) [title, nth] = [heading, 0];
    else
      found.push({
        title: ++nth === 1 ? title : `${title} (${nth})`,
        language: language === 'ts' ? 'js' : (language as SdkExample['language']),
        code: language === 'ts' ? withoutTypes(code!) : code!,
      });
  }
  return found;
}

const withoutTypes = (code: string): string =>
  transform(code, { transforms: ['typescript'], disableESTransforms: true }).code.replaceAll(
    /\n{3,}/g,
    '\n\n',
  );
