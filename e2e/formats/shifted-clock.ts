// Stored data expires, so dumps are written and opened at fixed dates.

export const recordedAt = Date.parse('2026-01-01T18:00Z');
export const openedAt = recordedAt + 14 * 3_600_000;

/** Makes it `now` for pages that run `script`, and for Node processes that have `env`. */
export function clockAt(now: number): { script: string; env: { NODE_OPTIONS: string } } {
  const script = `{ const real = Date.now; Date.now = () => real() + ${now - Date.now()}; }`;
  return {
    script,
    env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` },
  };
}
