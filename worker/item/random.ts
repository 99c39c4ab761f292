// Random numbers that depend only on the job and the item, so that a result does not depend on who
// computed it.

export type RandomState = readonly [a: number, b: number, c: number, counter: number];

export interface ItemRandom {
  (): number;
  /** The generator's current state. */
  state(): RandomState;
}

/** Independent streams of one item: drawing from one never shifts another. */
type Stream = 'task' | 'clock' | 'globals';

/**
 * sfc32, seeded with the job's id (64 hex digits) and the item's index. Uniform in [0, 1). `from`
 * resumes a saved state.
 */
export function itemRandom(
  seed: string,
  index: number,
  from?: RandomState,
  stream: Stream = 'task',
): ItemRandom {
  // Self-contained, because the SDK copies this function's text into a Worker.
  const streams = { task: 0, clock: 1, globals: 2 };
  const word = (hex: string, at: number) => Number.parseInt(hex.slice(at, at + 8), 16) | 0;
  let a = word(seed, 0) ^ index;
  let b = word(seed, 8) ^ Math.floor(index / 2 ** 32);
  let c = word(seed, 16) ^ streams[stream];
  let counter = 1;
  const next = () => {
    const t = (((a + b) | 0) + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (c << 21) | (c >>> 11);
    c = (c + t) | 0;
    return t >>> 0;
  };
  // Neighbouring indexes differ in only a few bits. Stir until their numbers no longer resemble
  // each other.
  for (let i = 0; i < 16; i++) next();
  if (from) [a, b, c, counter] = from;
  return Object.assign(() => (next() * 2 ** 21 + (next() >>> 11)) / 2 ** 53, {
    state: (): RandomState => [a, b, c, counter],
  });
}
