// Explains a WebAssembly trap to the job's author.

/** Browsers word the same trap differently, so each pattern has alternatives. */
const traps: readonly (readonly [RegExp, string])[] = [
  [/unreachable/i, 'The program crashed: an abort, a failed assertion or a panic.'],
  [
    /call stack|too much recursion/i,
    'Stack overflow: the program recurses without end, or its input is nested too deeply.',
  ],
  [
    /table index|signature|indirect call|null function|index out of bounds.*table/i,
    'The program called a function through an invalid pointer.',
  ],
  [
    /out of bounds/i,
    'The program read or wrote outside of its memory. Often its stack is too small: with clang, build it with -Wl,-z,stack-size=8388608 -Wl,--stack-first.',
  ],
  [/divi(?:de|sion) by zero|remainder by zero/i, 'The program divided an integer by zero.'],
  [
    /integer overflow|unrepresentable|invalid conversion/i,
    'The program converted a number that does not fit into an integer.',
  ],
];

export function describeTrap(thrown: unknown): string {
  if (typeof WebAssembly.Exception === 'function' && thrown instanceof WebAssembly.Exception)
    return 'The program threw an uncaught exception.';
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return traps.find(([form]) => form.test(message))?.[1] ?? `The program broke: ${message}`;
}
