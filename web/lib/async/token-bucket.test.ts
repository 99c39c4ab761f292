import { describe, expect, it } from 'vitest';
import { TokenBucket } from './token-bucket.ts';

describe('a token bucket', () => {
  it('allows a burst, then refills at its rate up to the burst', () => {
    let now = 0;
    const bucket = new TokenBucket({ burst: 3, perSecond: 2 }, () => now);
    expect([bucket.take(2), bucket.take(2), bucket.take(1)]).toEqual([true, false, true]);
    now = 400;
    expect(bucket.take()).toBe(false);
    now = 500;
    expect(bucket.take()).toBe(true);
    now = 60_000;
    expect([bucket.take(4), bucket.take(3)]).toEqual([false, true]);
  });

  it('delays each reservation until its own and all earlier tokens are available', () => {
    let now = 0;
    const bucket = new TokenBucket({ burst: 2, perSecond: 10 }, () => now);
    expect([bucket.reserve(2), bucket.reserve(), bucket.reserve(2)]).toEqual([0, 100, 300]);
    now = 300;
    expect([bucket.take(), bucket.reserve()]).toEqual([false, 100]);
  });
});
