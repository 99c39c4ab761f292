/// <reference types="node" />
// Extracts the examples of the manual for the site's examples page, so that it shows the same code
// that the tests run.
import { readFileSync } from 'node:fs';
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
 * Titles each example by its heading, numbered from the second on. Skips blocks meant only for
 * tests or the compiler (`js file=...`, `ts`).
 */
export function examplesIn(text: string): SdkExample[] {
  const found: SdkExample[] = [];
  let title = 'A whole page';
  let nth = 0;
  for (const [, heading, language, code] of text.matchAll(
    /^## (.*)$|^```(html|js|sh)\n([\s\S]*?)^```$/gm,
  )) {
    if (heading !== undefined) [title, nth] = [heading, 0];
    else
      found.push({
        title: ++nth === 1 ? title : `${title} (${nth})`,
        language: language as SdkExample['language'],
        code: code!,
      });
  }
  return found;
}
