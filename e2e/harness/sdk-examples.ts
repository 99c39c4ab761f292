// The manual's examples of the SDK, the command line and the gateway.
import { transformSync } from 'esbuild';
import { examplesOf, type MarkdownExample } from './markdown-examples.ts';

export interface SdkExample extends MarkdownExample {
  /** Its page and line. */
  readonly place: string;
  /** The code as Node 20 and browsers run it, without types and `await using`. */
  readonly runnable: string;
}

export const sdkExamples: readonly SdkExample[] = [
  'README',
  'docs/guides/javascript',
  'docs/reference/sdk',
  'docs/reference/python-jobs',
  'docs/reference/programs',
  'docs/reference/cli',
  'docs/reference/http',
  'docs/reference/services',
].flatMap((page) =>
  examplesOf(new URL(`../../${page}.md`, import.meta.url))
    // test_guide_examples.py runs the README's Python.
    .filter(({ language }) => page !== 'README' || language !== 'python')
    .map((example) => ({
      ...example,
      place: `${page}.md, line ${example.line}`,
      runnable:
        example.language === 'ts'
          ? transformSync(example.code, { loader: 'ts', target: 'es2022' }).code
          : example.code,
    })),
);

/** The modules for a page of another origin. */
export const embeddedExamples = sdkExamples.filter(
  ({ language, info }) => /^[jt]s$/.test(language) && info === '',
);

/** Whether it connects more than once, or uses an engine, a reduce step or checkpoints. */
export const needsBrowser = ({ code }: SdkExample): boolean =>
  /connect\([^]*connect\(|runtime:|programs:|reduced\(|checkpoint\(/.test(code);
