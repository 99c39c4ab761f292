// `node:util`: the package `util`, and what Node has added since.
import util from 'util/util.js';

const stripVTControlCharacters = (text: string) =>
  // oxlint-disable-next-line no-control-regex -- escape sequences begin with one
  text.replaceAll(/\u001B\[[\d;]*[A-Za-z]/g, '');

const custom = Symbol.for('nodejs.util.promisify.custom');
const promisify = Object.assign(
  (run: () => void): unknown => Reflect.get(run, custom) ?? util.promisify(run),
  { custom },
);

export default { ...util, promisify, TextEncoder, TextDecoder, stripVTControlCharacters };
