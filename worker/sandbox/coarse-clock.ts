// Cross-origin isolation makes a browser's clocks twenty times finer, which helps timing attacks.
// This rounds them as Chromium does without it: each step comes at a secret, random time.
const { floor, imul } = Math;
const { apply } = Reflect;

const stepsPerMs = 10;

export function coarsen(ms: number, secret: number): number {
  const step = floor(ms * stepsPerMs);
  // The finaliser of MurmurHash3.
  let hash = step ^ secret;
  hash = imul(hash ^ (hash >>> 16), 0x85_eb_ca_6b);
  hash = imul(hash ^ (hash >>> 13), 0xc2_b2_ae_35);
  const threshold = ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32;
  return (ms * stepsPerMs - step >= threshold ? step + 1 : step) / stepsPerMs;
}

/** Coarsens the times of events, and returns a coarse replacement for `performance.now`. */
export function coarsenClocks({ crypto, performance, Event }: typeof globalThis): () => number {
  const secret = crypto.getRandomValues(new Int32Array(1))[0]!;
  const now = performance.now.bind(performance);
  const timeStampOf = Object.getOwnPropertyDescriptor(Event.prototype, 'timeStamp')!.get!;
  Object.defineProperty(Event.prototype, 'timeStamp', {
    get(this: Event) {
      return coarsen(apply(timeStampOf, this, []) as number, secret);
    },
  });
  return () => coarsen(now(), secret);
}
