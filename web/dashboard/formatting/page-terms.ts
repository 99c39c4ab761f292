// Messages that all clients share name options as code and the command line spell them. A page has
// controls instead.

const controls: readonly (readonly [spelling: string | RegExp, control: string])[] = [
  [/\bredundancy: 1\b/g, '“Check the results” turned off'],
  [/limits\.memoryMiB(?: \(--memory\))?/g, 'the job’s “Memory”'],
  ['limit: limits={"itemMs": ...} or --item-seconds', '“Item timeout”'],
  ['those in --shared or shared', 'the job’s shared files'],
  [/(?: or)? with [`"]lull delete[`"](?: or)?(?=,| on the Jobs page)/g, ''],
  ['with `lull delete`', 'on the Jobs page'],
  [', or repeat "lull prepare"', ''],
  ['with checkpoints: false', 'with an “Item timeout” of at most a minute, which needs none'],
  ['set failed: "skip" (--skip-failed)', 'choose “Use as input” on that job’s page'],
  [', { results } or --results-of', ''],
  [', or the output of "lull results --full"', ''],
  ['use `lull map`, or in Node pass the URL of its module', 'open all its files here together'],
];

export const inPageTerms = (message: string): string =>
  controls.reduce((text, [spelling, control]) => text.replaceAll(spelling, control), message);
