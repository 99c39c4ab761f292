// Explains a WebAssembly trap to the job's author.

/** Browsers word the same trap differently, so each pattern has alternatives. */
const traps: readonly (readonly [RegExp, string])[] = [
  [/unreachable/i, 'The program gave up: an abort, a failed assertion or a panic.'],
  [
    /call stack|too much recursion/i,
    'The program called itself too deeply: its recursion has no end, or its input is too deep for it.',
  ],
  [
    /table index|signature|indirect call|null function|index out of bounds.*table/i,
    'The program called a function through a wrong pointer.',
  ],
  [
    /out of bounds/i,
    'The program read or wrote outside of its memory. Often its stack is too small: with clang, build it with -Wl,-z,stack-size=8388608 -Wl,--stack-first.',
  ],
  [/divi(?:de|sion) by zero|remainder by zero/i, 'The program divided a whole number by zero.'],
  [
    /integer overflow|unrepresentable|invalid conversion/i,
    'The program turned a number into a whole number that cannot hold it.',
  ],
];

export function describeTrap(thrown: unknown): string {
  if (typeof WebAssembly.Exception === 'function' && thrown instanceof WebAssembly.Exception)
    return 'The program threw an exception that nothing in it caught.';
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return traps.find(([form]) => form.test(message))?.[1] ?? `The program broke: ${message}`;
}
