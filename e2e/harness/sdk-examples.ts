// The manual's examples of the SDK, the command line and the gateway.
import { examplesOf, type MarkdownExample } from './markdown-examples.ts';

export interface SdkExample extends MarkdownExample {
  /** Its page and line. */
  readonly place: string;
}

export const sdkExamples: readonly SdkExample[] = [
  'guides/javascript',
  'reference/sdk',
  'reference/python-jobs',
  'reference/programs',
  'reference/cli',
  'reference/http',
  'reference/services',
].flatMap((page) =>
  examplesOf(new URL(`../../docs/${page}.md`, import.meta.url)).map((example) => ({
    ...example,
    place: `docs/${page}.md, line ${example.line}`,
  })),
);

/** The modules for a page of another origin. */
export const embeddedExamples = sdkExamples.filter(
  ({ language, info }) => language === 'js' && info === '',
);

/** Whether it connects more than once, or uses an engine, a reduce step or checkpoints. */
export const needsBrowser = ({ code }: SdkExample): boolean =>
  /connect\([^]*connect\(|runtime:|programs:|reduced\(|checkpoint\(/.test(code);
