// Cross-origin isolation makes a browser's clocks twenty times finer, which helps timing attacks.
// This rounds them as Chromium does without it: each step comes at a secret, random time.
/// <reference lib="esnext.temporal" />

/** Older browsers lack Temporal. */
type Scope = Pick<typeof globalThis, 'crypto' | 'performance' | 'Date' | 'Event' | 'Intl'> & {
  readonly Temporal?: typeof Temporal;
};

const { floor, imul, round } = Math;
const { apply } = Reflect;

const stepsPerMs = 10;
const nanosecondsPerStep = BigInt(1e6 / stepsPerMs);

export function coarsen(ms: number, secret: number): number {
  const step = floor(ms * stepsPerMs);
  // The finaliser of MurmurHash3.
  let hash = step ^ secret;
  hash = imul(hash ^ (hash >>> 16), 0x85_eb_ca_6b);
  hash = imul(hash ^ (hash >>> 13), 0xc2_b2_ae_35);
  const threshold = ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32;
  return (ms * stepsPerMs - step >= threshold ? step + 1 : step) / stepsPerMs;
}

/**
 * Coarsens every clock that the scrub leaves, and returns a replacement for `performance.now`.
 * `new Date()` follows `Date.now` once the locale is pinned (pin-locale.ts).
 */
export function coarsenClocks(scope: Scope): () => number {
  const { crypto, performance, Date, Event, Intl, Temporal } = scope;
  const secret = crypto.getRandomValues(new Int32Array(1))[0]!;
  const fineNow = performance.now.bind(performance);
  const now = () => coarsen(fineNow(), secret);
  const timeStampOf = getterOf<number>(Event.prototype, 'timeStamp');
  Object.defineProperty(Event.prototype, 'timeStamp', {
    get(this: Event) {
      return coarsen(timeStampOf(this), secret);
    },
  });

  // Temporal is slow, so it is read once per step.
  const fineWallMs = Temporal === undefined ? Date.now : wallClockOf(Temporal);
  let [readAt, lastWallMs] = [-1, 0];
  const wallMs = () => {
    const at = now();
    if (at !== readAt) lastWallMs = coarsen(fineWallMs(), secret);
    readAt = at;
    return lastWallMs;
  };
  // Whole milliseconds too would begin at exactly known times.
  Date.now = () => floor(wallMs());
  redirectDateFormats(Intl.DateTimeFormat.prototype, Date.now);
  if (Temporal !== undefined) redirectTemporal(Temporal, wallMs);
  return now;
}

/** The browser's own getter, which the job cannot replace. */
function getterOf<T>(prototype: object, name: string): (owner: object) => T {
  const get = Object.getOwnPropertyDescriptor(prototype, name)!.get!;
  return (owner) => apply(get, owner, []) as T;
}

function wallClockOf({ Instant, Now: { instant } }: typeof Temporal): () => number {
  const nanosecondsOf = getterOf<bigint>(Instant.prototype, 'epochNanoseconds');
  const toNumber = Number;
  return () => toNumber(nanosecondsOf(instant()) / 1_000n) / 1_000;
}

function redirectTemporal({ Instant, Now }: typeof Temporal, wallMs: () => number): void {
  const toBigInt = BigInt;
  const instant = () => new Instant(toBigInt(round(wallMs() * stepsPerMs)) * nanosecondsPerStep);
  const zoned = (zone: Temporal.TimeZoneLike = Now.timeZoneId()) =>
    instant().toZonedDateTimeISO(zone);
  Object.assign(Now, {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone) => zoned(zone).toPlainTime(),
  } satisfies Omit<typeof Now, 'timeZoneId'>);
}

/** Without an argument, a format shows the current time. */
function redirectDateFormats(prototype: Intl.DateTimeFormat, now: () => number): void {
  const formatOf = getterOf<(date: unknown) => string>(prototype, 'format');
  const { formatToParts } = prototype;
  Object.defineProperty(prototype, 'format', {
    get(this: Intl.DateTimeFormat) {
      const format = formatOf(this);
      return (date: unknown = now()) => format(date);
    },
  });
  prototype.formatToParts = function (date = now()) {
    return apply(formatToParts, this, [date]) as Intl.DateTimeFormatPart[];
  };
}
