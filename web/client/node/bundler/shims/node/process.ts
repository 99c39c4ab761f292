// `process`, as bundlers for browsers have it. It tells nothing about the donor or the submitter.
import { defer } from './callbacks.ts';

const nanoseconds = () => BigInt(Math.round(performance.now() * 1e6));

function hrtime([seconds, rest] = [0, 0]): [number, number] {
  const elapsed = Number(nanoseconds()) - seconds * 1e9 - rest;
  return [Math.floor(elapsed / 1e9), elapsed % 1e9];
}

const output = {
  write(text: unknown): boolean {
    console.log(String(text).replace(/\n$/, ''));
    return true;
  },
};

const ignore = () => undefined;

export default {
  browser: true,
  platform: 'browser',
  version: '',
  versions: {},
  env: {},
  argv: [],
  stdout: output,
  stderr: { ...output },
  cwd: () => '/',
  nextTick: defer,
  hrtime: Object.assign(hrtime, { bigint: nanoseconds }),
  emitWarning: (warning: unknown) => console.warn(warning),
  on: ignore,
  once: ignore,
  off: ignore,
  removeListener: ignore,
};
