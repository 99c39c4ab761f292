// Checks the running Node against `engines` in package.json.
import { readFileSync } from 'node:fs';

const { engines } = JSON.parse(
  readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
);

/**
 * @param {string} version '22.12.0'
 * @param {string} range versions prefixed with ^ or >=, joined by ||
 */
export function satisfiesRange(version, range) {
  const numbers = (/** @type {string} */ text) => text.split('.').map(Number);
  const [major = 0, minor = 0, patch = 0] = numbers(version);
  return range.split('||').some((alternative) => {
    const [, sign, minimum = ''] = /^\s*(\^|>=)([\d.]+)\s*$/.exec(alternative) ?? [];
    const [majorMin = 0, minorMin = 0, patchMin = 0] = numbers(minimum);
    if (major !== majorMin) return sign === '>=' && major > majorMin;
    return minor > minorMin || (minor === minorMin && patch >= patchMin);
  });
}

/** Exits with a message if this version of Node is not supported. */
export function checkNode(version = process.versions.node) {
  if (satisfiesRange(version, engines.node)) return;
  const minimum = engines.node.match(/[\d.]+/g).join(' or ');
  console.error(
    `Lull needs Node ${minimum} or later, but this is ${version}. Install the latest version from https://nodejs.org and try again.`,
  );
  process.exit(1);
}
